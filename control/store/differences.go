package store

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/control/internal/difference"
	"github.com/bluegreen-go/bluegreen/control/internal/roster"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Difference is one thing in which the new code differs from the old code.
type Difference struct {
	Service string `yaml:"service" json:"service"`
	// Change is added, removed or changed. It is unknown if only one colour reports a selector.
	Change string `yaml:"change" json:"change"`
	// Kind is service, interface, method, group, subscription or job.
	Kind string `yaml:"kind" json:"kind"`
	Name string `yaml:"name" json:"name"`
	// Old and New are the selectors of a subscription, or the schedules of a job.
	Old string `yaml:"old,omitempty" json:"old,omitempty"`
	New string `yaml:"new,omitempty" json:"new,omitempty"`
	// Refusal says why the new code cannot get traffic safely, and what to do; "" if it can.
	Refusal string `yaml:"refusal,omitempty" json:"refusal,omitempty"`
}

// String returns the difference on one line.
func (d Difference) String() string {
	text := fmt.Sprintf("%s: %s %s %s", d.Service, d.Change, d.Kind, d.Name)
	switch {
	case d.Change == "unknown":
		text = fmt.Sprintf("%s: %s %s is not compared: one colour has an older SDK that does not report its selector", d.Service, d.Kind, d.Name)
	case d.Old != "" && d.New != "":
		text += fmt.Sprintf(" from (%s) to (%s)", d.Old, d.New)
	case d.Old+d.New != "":
		text += " (" + d.Old + d.New + ")"
	}
	if d.Refusal != "" {
		text += ": " + d.Refusal
	}
	return text
}

// Compared reports how a colour that comes in differs from the other one.
type Compared struct {
	Channel     string       `json:"channel"`
	Color       sdk.Color    `json:"color"`
	Differences []Difference `json:"differences"`
}

func (Compared) event() {}

// String implements [fmt.Stringer]. It returns one line for each difference, below a heading.
func (e Compared) String() string {
	lines := convert(e.Differences, Difference.String)
	return fmt.Sprintf("%s: %s differs from %s:\n  %s", e.Channel, e.Color, e.Color.Other(), strings.Join(lines, "\n  "))
}

// WithChangingServices names the services that a release adds or removes. A colour may have no
// process of them. [Store.Activate] puts them into the channel, and [Store.Finish] removes those that
// neither colour has.
func WithChangingServices(services ...string) Option {
	return optionFunc(func(c *config) { c.changing = services })
}

// mayLack reports whether the operator allows a colour to have no process of a service.
func (s *Store) mayLack(service string, color sdk.Color) bool {
	return slices.Contains(s.cfg.changing, service) || s.need(service, color) == 0
}

// differences returns how the colour with the new code differs from the other one. It returns nil
// for an idle channel.
func (s *Store) differences(ch *sdk.Channel, reports []sdk.Report) []Difference {
	if !ch.IsActive() {
		return nil
	}
	return publicDifferences(difference.Compare(ch, reports, s.mayLack).List(ch.Gray()))
}

func publicDifferences(list []difference.Difference) []Difference {
	return convert(list, func(d difference.Difference) Difference { return Difference(d) })
}

// compare compares the colours by the reports that the operation has read last. A missing process
// counts with its last report, and makes its service unknown if there is none.
func (r *operation) compare(ch *sdk.Channel) (c *difference.Comparison) {
	r.roster.With(func(ro *roster.Roster) {
		present, missing := ro.Present()
		var reports []sdk.Report
		isUnknown := map[string]bool{}
		for _, m := range slices.Concat(present, missing) {
			if m.Report.Seq > 0 || slices.Contains(present, m) {
				reports = append(reports, m.Report)
			} else {
				isUnknown[m.Report.Identity.Service] = true
			}
		}
		c = difference.Compare(ch, reports, func(service string, color sdk.Color) bool { return !isUnknown[service] && r.mayLack(service, color) })
	})
	return c
}

// setLacks writes into the next document what each colour lacks, so that no process waits for it.
func (r *operation) setLacks(next *sdk.Channel) {
	switch {
	case !next.IsActive():
		next.Lacks = nil
	case r.hasReports:
		next.Lacks = r.compare(next).Lacks()
	}
}

// announceDifferences emits how a colour that comes in differs from the other one. If it has the new
// code for certain, announceDifferences also refuses unsafe differences.
func (r *operation) announceDifferences(color sdk.Color) error {
	if r.doc.Release.Stable == color {
		return nil
	}
	list := publicDifferences(r.compare(r.doc.Channel).List(color))
	if r.doc.Release.Stable == color.Other() {
		if err := r.refuseUnsafe(color, list); err != nil {
			return err
		}
	}
	if len(list) > 0 {
		r.emit(Compared{r.doc.Name, color, list})
	}
	return nil
}

// checkDifferences returns an error if the next document gives a colour more traffic that it cannot
// get safely. The colour with the old code can always get traffic.
func (r *operation) checkDifferences(ctx context.Context, next *sdk.Channel) error {
	for _, c := range sdk.Colors {
		gains := next.Share.Of(c)*r.doc.Share.Of(c.Other()) > r.doc.Share.Of(c)*next.Share.Of(c.Other())
		if gains && r.doc.Stage.Of(c) < sdk.Full && c != r.doc.Release.Stable {
			r.observe(ctx, nil)
			return r.refuseUnsafe(c, publicDifferences(r.compare(r.doc.Channel).List(c)))
		}
	}
	return nil
}

func (r *operation) refuseUnsafe(color sdk.Color, list []Difference) error {
	unsafe := slices.DeleteFunc(slices.Clone(list), func(d Difference) bool { return d.Refusal == "" })
	if len(unsafe) == 0 {
		return nil
	}
	return r.refuseUnless(r.cfg.force, Order, fmt.Sprintf("%s cannot get traffic: %s", color, strings.Join(convert(unsafe, Difference.String), "; ")))
}

// withChangingServices returns the services of a channel and those of [WithChangingServices].
func (s *Store) withChangingServices(services []string) []string {
	all := slices.Clone(services)
	for _, service := range s.cfg.changing {
		if !slices.Contains(all, service) {
			all = append(all, service)
		}
	}
	return all
}

// remainingServices returns the services that the channel keeps after its release.
func (r *operation) remainingServices() []string {
	return slices.DeleteFunc(slices.Clone(r.doc.Services), func(service string) bool {
		return slices.Contains(r.cfg.changing, service) && !r.doc.HasOn(service, sdk.Blue) && !r.doc.HasOn(service, sdk.Green)
	})
}

// lintDifferences returns a finding for each difference that keeps the new code from getting traffic.
func (s *Store) lintDifferences(ch *sdk.Channel, reports []sdk.Report) (findings []Finding) {
	for _, d := range s.differences(ch, reports) {
		if d.Refusal != "" {
			findings = append(findings, Finding{Severity: Problem, Where: "channel " + ch.Name, Text: d.String()})
		}
	}
	return findings
}
