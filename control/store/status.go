package store

import (
	"context"
	"errors"
	"slices"

	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Status is the current state of a channel: its document, its processes and its certificates.
type Status struct {
	Channel   *sdk.Channel `json:"channel"`
	Hash      string       `json:"hash"`
	Processes []Process    `json:"processes"`
	Others    int          `json:"others"`    // number of processes outside the channel
	Converged int          `json:"converged"` // number of all processes that have converged
	Holds     []Hold       `json:"holds"`     // current blockers of a wait
	// Faults lists those of the Holds that stop a release until an operator acts: [Down] and [Outdated].
	Faults       []Hold         `json:"faults,omitempty"`
	Certificates []*Certificate `json:"certificates,omitempty"`
	Unreadable   string         `json:"unreadable,omitempty"` // why the process reports could not be read
	// Differences lists how the new code differs from the old code, while a release runs.
	Differences []Difference `json:"differences,omitempty"`
}

// Expected returns the number of processes that have to converge: those that report and those
// that are missing.
func (s *Status) Expected() int {
	n := len(s.Processes) + s.Others
	for _, h := range s.Holds {
		if h.Kind == Missing {
			n++
		}
	}
	return n
}

// Process is one process of a channel.
type Process struct {
	Identity  sdk.Identity        `json:"-"`
	Service   string              `json:"service"`
	Color     sdk.Color           `json:"color"`
	Lane      string              `json:"lane,omitempty"`
	Version   string              `json:"version,omitempty"`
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

// Status returns the state of a channel. A revoked certificate is not an error here. It is part
// of the result, and the first call that finds it emits a [Revoked] event.
func (s *Store) Status(ctx context.Context, channel string) (*Status, error) {
	reports, unreadable := s.backend.Agents(ctx)
	return s.StatusWith(ctx, channel, reports, unreadable)
}

// StatusWith returns the same as [Store.Status], but uses the results of [Store.Agents]. A caller
// that needs several channels can so read the reports once.
func (s *Store) StatusWith(ctx context.Context, channel string, reports []sdk.Report, unreadable error) (*Status, error) {
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return nil, err
	}
	ix, err := s.Index(ctx)
	if err != nil {
		return nil, err
	}
	if ix.Channels[channel] >= doc.Revision {
		doc.Index = ix.Revision
	}
	st := &Status{Channel: doc.Channel, Hash: doc.Hash, Differences: s.differences(doc.Channel, reports)}
	if unreadable != nil {
		st.Unreadable = unreadable.Error()
	}
	for i := range reports {
		rep := &reports[i]
		if _, blocks := fleet.CheckConverged(doc.followed(), rep); !blocks {
			st.Converged++
		}
		if !doc.Has(rep.Identity.Service) {
			st.Others++
			continue
		}
		st.Processes = append(st.Processes, process(doc, rep))
	}
	ro := s.currentRoster(ctx, doc, reports)
	if unreadable == nil {
		st.Faults = s.faultsOf(ro, doc.Channel, sdk.Colors[:]...)
	}
	st.Holds = slices.Concat(st.Faults, publicBlockers(ro.Unconverged(doc.followed(), s.need)))
	st.Processes = sortProcesses(st.Processes)
	for _, c := range sdk.Colors {
		cert, err := s.checkCertificate(ctx, doc, c, reports)
		if err != nil && !errors.Is(err, ErrRevoked) {
			return st, err
		}
		if cert != nil {
			st.Certificates = append(st.Certificates, cert)
		}
	}
	return st, nil
}

func process(doc Doc, rep *sdk.Report) Process {
	c, _ := rep.Of(doc.Name)
	_, blocks := fleet.CheckConverged(doc.followed(), rep)
	id := rep.Identity
	return Process{
		Identity: id, Service: id.Service, Color: id.Color, Lane: id.Lane, Version: id.Version, Host: id.Host, PID: id.PID, Boot: id.Boot,
		Revision: c.Revision, Converged: !blocks, Blind: c.Blind, Problems: rep.Problems, Caps: rep.Caps,
		InFlight: c.InFlight, Starts: c.Starts, Work: c.Work, Load: c.Load,
	}
}

// Agents returns the newest report of every process.
func (s *Store) Agents(ctx context.Context) ([]sdk.Report, error) { return s.backend.Agents(ctx) }

// Rules returns the rules of all channels, as a process that reads them now would compile them.
func (s *Store) Rules(ctx context.Context) (*sdk.Rules, error) {
	ix, err := s.Index(ctx)
	if err != nil {
		return nil, err
	}
	var channels []*sdk.Channel
	var problems []sdk.Problem
	for _, name := range sortedKeys(ix.Channels) {
		doc, err := s.Document(ctx, name)
		if err != nil {
			problems = append(problems, sdk.Problem{Channel: name, Err: err})
			continue
		}
		channels = append(channels, doc.Channel)
	}
	return sdk.NewRules(sdk.FromSource, *ix, channels, problems...), nil
}
