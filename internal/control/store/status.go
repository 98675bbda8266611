package store

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/reporting"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/difference"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/reportread"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Status is the current state of a channel: its document, its processes and its certificates.
type Status struct {
	Channel   *sdk.Channel    `json:"channel"`
	Hash      string          `json:"hash"`
	Processes []Process       `json:"processes"`
	Others    int             `json:"others"`    // number of processes outside the channel
	Converged int             `json:"converged"` // number of all processes that have converged
	Holds     []fleet.Blocker `json:"holds"`     // current blockers of a wait
	// Faults lists those of the Holds that stop a release until an operator acts: down, unlisted, bypassed and outdated.
	Faults       []fleet.Blocker `json:"faults,omitempty"`
	Certificates []*Certificate  `json:"certificates,omitempty"`
	Unreadable   message.Message `json:"unreadable,omitzero"` // why the process reports could not be read
	// Differences lists how the new code differs from the old code, while a release runs.
	Differences []difference.Difference `json:"differences,omitempty"`
	// HeldBy lists the other channels whose releases hold a service of this one, sorted.
	HeldBy []string `json:"heldBy,omitempty"`
	// First is the colour that gets the new code first in a release by hand: the one that is not stable,
	// or else the one that was drained first. It is neutral if that is unknown.
	First sdk.Color `json:"-"`
	// IsSecondRestarted means that the other colour was drained too, and has other processes since then.
	IsSecondRestarted bool `json:"-"`
}

// Expected returns the number of processes that have to converge: those that report and those
// that are missing.
func (st *Status) Expected() int {
	n := len(st.Processes) + st.Others
	for _, h := range st.Holds {
		if h.Kind == fleet.KindMissing {
			n++
		}
	}
	return n
}

// Process is one process of a channel. The instances that a guard lists stand in its place, with its state of the rules.
type Process struct {
	Identity  sdk.Identity        `json:"-"`
	Service   string              `json:"service"`
	Color     sdk.Color           `json:"color"`
	Lane      string              `json:"lane,omitempty"`
	Version   string              `json:"version,omitempty"`
	Role      fleet.Role          `json:"role,omitempty"` // "" for a process with the SDK; "external" for an instance, whose PID is its port
	Host      string              `json:"host"`
	PID       int                 `json:"pid"`
	Boot      string              `json:"boot"`
	Revision  int64               `json:"revision"`
	Converged bool                `json:"converged"`
	Blind     []string            `json:"blind,omitempty"`
	Problems  []string            `json:"problems,omitempty"`
	Caps      []string            `json:"caps,omitempty"`
	InFlight  sdk.PerColor[int64] `json:"inFlight"`
	Starts    sdk.PerColor[int64] `json:"starts"`
	Work      []sdk.Work          `json:"-"` // consumer groups and jobs, while the channel is active
	Load      sdk.Load            `json:"-"`
}

// readStatus returns the state of a channel. read may also return reports that do not concern the channel.
// Store.Status has the details.
func readStatus(ctx context.Context, s *Store, channel string, read func(reporting.Scope) ([]sdk.Report, error)) (*Status, error) {
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return nil, err
	}
	ix, err := s.sharedIndex(ctx)
	if err != nil {
		return nil, err
	}
	if ix.Channels[channel] >= doc.Revision {
		doc.Index = ix.Revision
	}
	scope := reporting.ScopeOf(doc.Channel)
	reports, unreadable := read(scope)
	reports, unreadable = s.excludeUnreadable(ctx, doc.Channel, scope, unreadable).Select(reports, unreadable)
	st := &Status{Channel: doc.Channel, Hash: doc.Hash, Differences: listDifferences(s, doc.Channel, reports)}
	st.HeldBy = OtherOwners(ix, channel, doc.Services)
	if unreadable != nil {
		st.Unreadable = message.OfError(unreadable)
	}
	for _, m := range fleet.ListProcesses(reports) {
		rep := &m.Report
		if _, blocks := fleet.CheckConverged(toFleetDocument(doc), rep); !blocks {
			st.Converged++
		}
		if !doc.Has(rep.Identity.Service) {
			st.Others++
			continue
		}
		st.Processes = append(st.Processes, newProcess(doc, m))
	}
	r := s.currentRoster(ctx, doc, reports)
	if unreadable == nil {
		st.Faults = findFaults(s, r, doc.Channel)
	}
	awaited := fleet.SortBlockers(r.ConvergenceBlockers(toFleetDocument(doc), s.settings.RequiredProcesses))
	st.Holds = slices.Concat(st.Faults, slices.DeleteFunc(awaited, func(b fleet.Blocker) bool { return b.Kind == fleet.KindUnlisted && unreadable == nil }))
	if len(reportread.Services(unreadable)) > 0 {
		st.Holds = append(fleet.WithoutUnreadable(st.Holds, unreadable), fleet.Blocker{Kind: fleet.KindUnreadable, Detail: st.Unreadable})
	}
	st.Processes = sortProcesses(st.Processes)
	for _, c := range sdk.Colors {
		cert, err := checkCertificate(ctx, s, doc, c, reports)
		if err != nil && !errors.Is(err, ErrRevoked) {
			return st, err
		}
		if cert != nil {
			st.Certificates = append(st.Certificates, cert)
		}
	}
	if isByRunner := doc.Release.Fence > 0 && !doc.Release.ByHand; doc.IsActive() && !isByRunner {
		return st, st.readManualProgress(ctx, s)
	}
	return st, nil
}

func newProcess(doc Doc, m *fleet.Member) Process {
	rep := &m.Report
	c, _ := rep.Of(doc.Name)
	_, blocks := fleet.CheckConverged(toFleetDocument(doc), rep)
	id := rep.Identity
	return Process{
		Identity: id, Service: id.Service, Color: id.Color, Lane: id.Lane, Version: id.Version, Host: id.Host, PID: id.PID, Boot: id.Boot,
		Revision: c.Revision, Converged: !blocks, Blind: message.Strings(c.Blind), Problems: message.Strings(rep.Problems), Caps: rep.Caps,
		InFlight: c.InFlight, Starts: c.Starts, Work: c.Work, Load: c.Load, Role: m.Role,
	}
}

func sortProcesses(p []Process) []Process {
	slices.SortFunc(p, func(a, b Process) int {
		return strings.Compare(a.Service+"/"+a.Color.String()+"/"+a.Host+a.Boot, b.Service+"/"+b.Color.String()+"/"+b.Host+b.Boot)
	})
	return p
}

// listDifferences returns how the colour with the new code differs from the other one. It returns nil
// for an idle channel, and while a colour has no process that could show its code.
func listDifferences(s *Store, ch *sdk.Channel, reports []sdk.Report) []difference.Difference {
	if !ch.IsActive() {
		return nil
	}
	isDead := func(color sdk.Color) bool {
		return !slices.ContainsFunc(reports, func(r sdk.Report) bool { return r.Identity.Color == color && ch.Has(r.Identity.Service) })
	}
	if isDead(sdk.Blue) || isDead(sdk.Green) {
		return nil
	}
	return s.settings.Differences(difference.Compare(ch, reports, s.settings.mayHaveNoProcess), ch.Gray())
}

// Status returns the state of a channel. A revoked certificate is not an error here. It is part
// of the result, and the first call that finds it emits a [Revoked] event.
func (s *Store) Status(ctx context.Context, channel string) (*Status, error) {
	return readStatus(ctx, s, channel, func(scope reporting.Scope) ([]sdk.Report, error) { return s.readScope(ctx, scope) })
}

// StatusWith returns the same as [Store.Status], but uses the results of [Store.Agents]. A caller
// that needs several channels can so read the reports once.
func (s *Store) StatusWith(ctx context.Context, channel string, reports []sdk.Report, unreadable error) (*Status, error) {
	return readStatus(ctx, s, channel, func(reporting.Scope) ([]sdk.Report, error) { return reports, unreadable })
}
