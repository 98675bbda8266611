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
	if !r.cfg.allowNeutral {
		return refuse(Order, r.doc.Channel, "%s", text)
	}
	r.emit(Warned{r.doc.Name, text})
	return nil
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
	if !r.cfg.force {
		return refuse(S3, r.doc.Channel, "%s", text)
	}
	r.emit(Warned{r.doc.Name, text})
	return nil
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
	if !r.cfg.allowMixedVersions {
		return refuse(Order, r.doc.Channel, "%s", text)
	}
	r.emit(Warned{r.doc.Name, text})
	return nil
}
