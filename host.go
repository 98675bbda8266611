package bluegreen

import (
	"cmp"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// adapterHost gives adapters access to the app, see package internal/attach.
type adapterHost struct{ app *App }

// Tracer returns the tracer of the process.
func (h adapterHost) Tracer() *tracing.Tracer { return h.app.tracer }

// Fail stops the process in the right order, with an error.
func (h adapterHost) Fail(err error) { h.app.cancelWithError(err) }

// StopLimit returns the maximum time that the process takes to stop.
func (h adapterHost) StopLimit() time.Duration { return h.app.stopLimit }

// FoundNacos receives the Nacos from the configuration of the adapter's framework, and returns it
// with settings from the environment, such as TLS. The first call determines where the rules are.
func (h adapterHost) FoundNacos(found nacos.Config) (nacos.Config, error) {
	if h.app.client.Source() != sdk.Source(h.app.nacosConn) {
		return found, nil
	}
	if err := h.app.nacosConn.open(found); err != nil {
		return found, err
	}
	found.RAM = h.app.nacosConn.config.RAM // the identity of the process is the same for each Nacos
	if c := h.app.nacosConn.config; cmp.Or(c.Address, c.Endpoint) == cmp.Or(found.Address, found.Endpoint) {
		found.TLS, found.Scheme = c.TLS, c.Scheme
	}
	return found, nil
}
