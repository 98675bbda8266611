package tracing

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/request/hop"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// assetLookupTimeout is how long a 404 waits for the header from the other colour, which may hang.
const assetLookupTimeout = 3 * time.Second

// isAsset reports whether a request reads one of the paths that the other colour may have.
func (h *handler) isAsset(r *http.Request) bool {
	if h.config.peers == nil || r.Method != http.MethodGet && r.Method != http.MethodHead || r.ContentLength != 0 || isWebSocket(r) {
		return false
	}
	return slices.ContainsFunc(h.config.peers.Assets, func(prefix string) bool { return strings.HasPrefix(r.URL.Path, prefix) }) &&
		!strings.Contains(r.URL.Path, "/..")
}

// servesAssets reports whether a colour may be asked for an asset. The stable colour may also be asked
// without a share, for the pages that it has served before the last step.
func servesAssets(ch *sdk.Channel, color sdk.Color) bool {
	return ch.Share.Of(color) > 0 || color == ch.Release.Stable && ch.StageOf(color) > sdk.Out && !ch.IsWithdrawn(color)
}

// serveAsset runs the wrapped handler, and replaces its 404 with the asset of the other colour. It reports
// whether that asset has broken off.
func (h *handler) serveAsset(w http.ResponseWriter, r *http.Request, trail *Trail) (isCutOff bool) {
	lookup, outerHeader := r.Clone(r.Context()), w.Header().Clone() // the handler may change both
	replacing := &response{writer: w, beforeHeader: func(status int) bool {
		isFound := false
		if status == http.StatusNotFound {
			isFound, isCutOff = h.copyAsset(w, lookup, trail, outerHeader)
		}
		return !isFound
	}}
	h.next.ServeHTTP(replacing.withInterfaces(), r)
	return isCutOff
}

// copyAsset reports whether the other colour has the asset. If so, it writes the asset with outerHeader in
// place of the headers of the 404. After isCutOff, the caller must abort the response.
func (h *handler) copyAsset(w http.ResponseWriter, r *http.Request, trail *Trail, outerHeader http.Header) (isFound, isCutOff bool) {
	own, peers := h.tracer.client.Identity(), h.config.peers
	ch := h.tracer.client.Rules().ActiveChannel(own.Service)
	if ch == nil || own.Color == sdk.Neutral || !servesAssets(ch, own.Color.Other()) {
		return false, false
	}
	// The mark of testers hides the lookup from the gate health. Otherwise new code with a small share would
	// get the blame for every 404 of the old code.
	text := Append(nil, trail.lane, sdk.Seed(outcome.MarkTester(uint32(trail.seed))), withColor(trail.Decisions(), ch, own.Color.Other()))
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	timeout := time.AfterFunc(assetLookupTimeout, cancel)
	defer timeout.Stop()
	d := hop.Delivery{Ticket: hop.Ticket{Decisions: string(text), IsLookup: true}, Peers: peers.Peers()}
	d.Accepts = func(res *http.Response) bool {
		if !timeout.Stop() || res.StatusCode >= http.StatusBadRequest {
			return false
		}
		clear(w.Header())
		maps.Copy(w.Header(), outerHeader)
		return true
	}
	result := peers.Link.Forward(ctx, w, h.withoutDecisions(r), d)
	return result.Status != 0, result.IsCutOff
}
