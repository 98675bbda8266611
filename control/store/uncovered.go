package store

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/control/internal/roster"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// WithPlainConsumers makes certificates name the consumers without the SDK that run on a host of
// the colour. No drain stops them. list returns the client IDs of all such consumers by consumer
// group; an ID begins with the host and "@". If some brokers fail, list returns the consumers of the
// others together with the error.
func WithPlainConsumers(list func(ctx context.Context) (map[string][]string, error)) Option {
	return optionFunc(func(c *config) { c.plainConsumers = list })
}

const (
	plainConsumersLimit = 10 * time.Second // for the question to the brokers
	maxPlainConsumers   = 20               // in a certificate
)

// uncovered returns the work on the hosts of the colour that a certificate says nothing about.
func (r *operation) uncovered(ctx context.Context, color sdk.Color) (all []string) {
	hosts, own := map[string]bool{}, fleet.OfColor(r.doc.Channel, color)
	for host := range r.registeredHosts.Of(color) {
		hosts[host] = true
	}
	r.roster.With(func(ro *roster.Roster) {
		present, _ := ro.Present()
		for _, m := range present {
			switch id := m.Report.Identity; {
			case !own(id):
			case id.Version == sdk.Guarded: // the process runs on another host than its instances
				all = append(all, "requests, consumers and jobs inside the external instances of "+id.Service)
			default:
				hosts[id.Host], hosts[m.Report.Address] = true, true
			}
		}
	})
	slices.Sort(all)
	return append(slices.Compact(all), r.plainConsumersOn(ctx, hosts)...)
}

// plainConsumersOn describes the consumers without the SDK on the hosts, and says if some may be
// unknown.
func (r *operation) plainConsumersOn(ctx context.Context, hosts map[string]bool) (all []string) {
	if r.cfg.plainConsumers == nil {
		return []string{"message consumers without the SDK; no broker was asked for them"}
	}
	ctx, cancel := context.WithTimeout(ctx, plainConsumersLimit)
	defer cancel()
	groups, err := r.cfg.plainConsumers(ctx)
	for _, group := range slices.Sorted(maps.Keys(groups)) {
		for _, id := range groups[group] {
			if host, _, _ := strings.Cut(id, "@"); host != "" && hosts[host] {
				all = append(all, fmt.Sprintf("consumer %s of group %s has no SDK and still consumes on a host of the colour", id, group))
			}
		}
	}
	if more := len(all) - maxPlainConsumers; more > 0 {
		all = append(all[:maxPlainConsumers], fmt.Sprintf("%d more consumers without the SDK", more))
	}
	if err != nil {
		all = append(all, "message consumers without the SDK; the brokers could not be asked: "+strings.ReplaceAll(err.Error(), "\n", "; "))
	}
	for _, text := range all {
		r.emit(Warned{r.doc.Name, "not covered by the certificate: " + text})
	}
	return all
}

// rememberHost records a host on which the registry has shown an instance of the colour. The registry
// hides it once the colour is out.
func (r *operation) rememberHost(color sdk.Color, host string) {
	if color == sdk.Neutral {
		return
	}
	if r.registeredHosts.Of(color) == nil {
		r.registeredHosts = r.registeredHosts.With(color, map[string]bool{})
	}
	r.registeredHosts.Of(color)[host] = true
}
