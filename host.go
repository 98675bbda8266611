package bluegreen

import (
	"cmp"

	"github.com/bluegreen-go/bluegreen/internal/attach"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// host gives adapters access to the app.
type host struct{ app *App }

var _ attach.Host = host{}

// Tracer implements attach.Host.
func (h host) Tracer() *tracing.Tracer { return h.app.tracer }

// Fail implements attach.Host.
func (h host) Fail(err error) { h.app.fail(err) }

// FoundNacos implements attach.Host.
func (h host) FoundNacos(found nacos.Config) (nacos.Config, error) {
	if h.app.client.Source() != sdk.Source(h.app.rules) {
		return found, nil
	}
	if err := h.app.rules.open(found); err != nil {
		return found, err
	}
	found.RAM = h.app.rules.config.RAM // the identity of the process is the same for each Nacos
	if c := h.app.rules.config; cmp.Or(c.Address, c.Endpoint) == cmp.Or(found.Address, found.Endpoint) {
		found.TLS, found.Scheme = c.TLS, c.Scheme
	}
	return found, nil
}
