package bluegreen

import (
	"cmp"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// adapterHost gives adapters access to the app, see package internal/process/attach.
type adapterHost struct{ app *App }

// Tracer returns the tracer of the process.
func (h adapterHost) Tracer() *tracing.Tracer { return h.app.tracer }

// StopLimit returns the maximum time that the process takes to stop.
func (h adapterHost) StopLimit() time.Duration { return h.app.stopLimit }

// NeedsNacos reports whether the location of the rules is still unknown.
func (h adapterHost) NeedsNacos() bool {
	return h.app.client.Source() == sdk.Source(h.app.nacosConn) && !h.app.nacosConn.isOpen()
}

// ChooseNacos selects the location of the rules among the registries of the adapter's framework. See [locator.choose].
func (h adapterHost) ChooseNacos(registries []nacos.Config, mayWait bool) (hasChosen bool, err error) {
	return h.app.locator.choose(registries, mayWait)
}

// AddRegistry receives a Nacos from the configuration of the adapter's framework, and returns it with settings from
// the environment, such as TLS.
func (h adapterHost) AddRegistry(found nacos.Config) (nacos.Config, error) {
	if h.app.client.Source() != sdk.Source(h.app.nacosConn) {
		return found, nil
	}
	rules, err := withEnvironment(found)
	if err == nil {
		h.app.locator.addRegistry(found)
	}
	switch {
	case h.app.nacosConn.isOpen():
		rules = h.app.nacosConn.config
	case err != nil:
		return found, err
	}
	found.RAM = rules.RAM // the identity of the process is the same for each Nacos
	if cmp.Or(rules.Address, rules.Endpoint) == cmp.Or(found.Address, found.Endpoint) {
		found.TLS, found.Scheme = rules.TLS, rules.Scheme
	}
	return found, nil
}
