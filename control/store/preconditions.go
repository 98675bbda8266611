package store

import (
	"context"
	"strings"

	"github.com/bluegreen-go/bluegreen/control/internal/roster"
)

// refuseUncoloured returns an error if an instance of the channel has no colour, or emits a warning
// if [WithNeutral] allows it. Such an instance serves the requests that find no other instance, and
// cannot be drained. Processes with the SDK report that they have no colour. Callers report
// instances without the SDK.
func (r *operation) refuseUncoloured() error {
	var holds []Hold
	r.roster.With(func(ro *roster.Roster) { holds = publicBlockers(ro.WithoutColor(r.doc.Channel)) })
	if len(holds) == 0 {
		return nil
	}
	text := "processes without a colour cannot be drained: " + summarizeBlockers(holds)
	return r.refuseUnless(r.cfg.allowNeutral, Order, text)
}

// refuseSharedInterfaces returns an error if one interface is provided by a service of this channel
// and a service of another active channel. Calls of that interface would not stay on a colour of
// either channel. With force, it emits a warning instead.
func (r *operation) refuseSharedInterfaces(ctx context.Context) error {
	ix, err := r.Index(ctx)
	if err != nil {
		return err
	}
	var found []string
	r.roster.With(func(ro *roster.Roster) { found = ro.SharedInterfaces(ix, r.doc.Channel) })
	if len(found) == 0 {
		return nil
	}
	text := "services of two active channels would stand behind one interface: " + strings.Join(found, "; ")
	return r.refuseUnless(r.cfg.force, S3, text)
}

// refuseMixedVersions returns an error if processes of a service report different versions: after
// the release, requests use both colours.
func (r *operation) refuseMixedVersions() error {
	var mixed []string
	r.roster.With(func(ro *roster.Roster) { mixed = ro.MixedVersions(r.doc.Channel) })
	if len(mixed) == 0 {
		return nil
	}
	text := "different versions run side by side: " + strings.Join(mixed, "; ")
	return r.refuseUnless(r.cfg.allowMixedVersions, Order, text)
}

// refuseUnless returns the text as an error, or emits it as a warning if the operator allows it.
func (r *operation) refuseUnless(allowed bool, rule Rule, text string) error {
	if !allowed {
		return refuse(rule, r.doc.Channel, "%s", text)
	}
	r.emit(Warned{r.doc.Name, text})
	return nil
}
