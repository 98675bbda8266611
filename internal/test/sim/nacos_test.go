package sim

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var errDisconnected = errors.New("no connection")

// configServer is a model of the configuration server and of the list of agents. It stores
// documents with compare-and-swap. Its pushes may be late or lost.
type configServer struct {
	sim           *simulation
	mu            sync.Mutex
	docs          map[string]string
	agents        map[string]sdk.Report // by boot ID
	reportCounts  map[string]int        // number of reports by boot ID and revision
	watchers      map[string]map[int]*watcher
	nextWatcherID int
	frozenReports map[string]sdk.Report // mutant: counters of the first drain check
}

type watcher struct {
	process  *process
	onChange func(string)
}

var _ store.Backend = (*configServer)(nil)

func newConfigServer(w *simulation) *configServer {
	return &configServer{
		sim: w, docs: map[string]string{}, agents: map[string]sdk.Report{}, reportCounts: map[string]int{},
		watchers: map[string]map[int]*watcher{},
	}
}

// Load implements store.Backend.
func (s *configServer) Load(_ context.Context, dataID string) (string, error) {
	time.Sleep(s.sim.delay(2))
	return s.get(dataID), nil
}

func (s *configServer) get(dataID string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.docs[dataID]
}

// Publish implements store.Backend.
func (s *configServer) Publish(_ context.Context, dataID, content, old string) error {
	time.Sleep(s.sim.delay(2))
	if err := s.compareAndSwap(dataID, content, old); err != nil {
		return err
	}
	time.Sleep(s.sim.delay(2))
	return nil
}

func (s *configServer) compareAndSwap(dataID, content, old string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.docs[dataID] != old {
		return fmt.Errorf("%s: %w", dataID, sdk.ErrConflict)
	}
	s.docs[dataID] = content
	if ch, err := sdk.ParseChannel(content); err == nil {
		s.sim.checker.onPublish(ch)
		if s.sim.cfg.disabled.secondDrainCheck {
			s.freezeCounters(ch.Publish.Note)
		}
	}
	for _, n := range slices.Sorted(maps.Keys(s.watchers[dataID])) {
		s.push(s.watchers[dataID][n], dataID, content)
	}
	return nil
}

func (s *configServer) push(to *watcher, dataID, content string) {
	if to.process.random("lost rules", 20) == 0 && s.sim.cfg.losesMessages {
		return
	}
	time.AfterFunc(to.process.rulesDelay(), func() {
		if !to.process.isDisconnected.Load() {
			to.onChange(content)
		}
	})
}

// put writes a document unconditionally and without pushes.
func (s *configServer) put(dataID, content string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.docs[dataID] = content
}

// Agents implements store.Backend.
func (s *configServer) Agents(context.Context) ([]sdk.Report, error) {
	time.Sleep(s.sim.delay(2))
	s.mu.Lock()
	defer s.mu.Unlock()
	var list []sdk.Report
	for _, boot := range slices.Sorted(maps.Keys(s.agents)) {
		list = append(list, s.reportAsReceived(s.agents[boot]))
	}
	return list, nil
}

// reportAsReceived returns a report as control receives it. Mutants remove information from it.
func (s *configServer) reportAsReceived(r sdk.Report) sdk.Report {
	without := s.sim.cfg.disabled
	if frozen, ok := s.frozenReports[r.Identity.Boot]; ok {
		return withCounters(r, func(c *sdk.ChannelReport) {
			was, _ := frozen.Of(c.Channel)
			c.InFlight, c.Starts = sdk.PerColor[int64]{}, was.Starts
			c.StrayInFlight, c.StrayStarts = sdk.PerColor[int64]{}, was.StrayStarts
		})
	}
	if without.strayRequestExclusion {
		r = withCounters(r, func(c *sdk.ChannelReport) {
			c.StrayInFlight, c.StrayStarts = sdk.PerColor[int64]{}, sdk.PerColor[int64]{}
		})
	}
	if without.plainCallerDetection {
		r = withCounters(r, func(c *sdk.ChannelReport) { c.Undecided = 1 })
	}
	if without.inFlightCountAtCallers {
		return withCounters(r, func(c *sdk.ChannelReport) {
			for _, color := range sdk.Colors {
				if r.Identity.Color != color {
					c.InFlight, c.Starts = c.InFlight.With(color, 0), c.Starts.With(color, 0)
					c.StrayInFlight, c.StrayStarts = c.StrayInFlight.With(color, 0), c.StrayStarts.With(color, 0)
				}
			}
		})
	}
	return r
}

func withCounters(r sdk.Report, change func(*sdk.ChannelReport)) sdk.Report {
	r.Channels = slices.Clone(r.Channels)
	for i := range r.Channels {
		change(&r.Channels[i])
	}
	return r
}

// freezeCounters makes the second drain check return the counters of the first one.
func (s *configServer) freezeCounters(note string) {
	switch {
	case strings.Contains(note, "second zero round"):
		s.frozenReports = maps.Clone(s.agents)
	case !strings.Contains(note, "probe"):
		s.frozenReports = nil
	}
}

// removeReport deletes the report of a process, as the server does some time after it has lost the
// connection.
func (s *configServer) removeReport(boot string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.agents, boot)
}

// source is the connection of one process to the server.
type source struct{ process *process }

// Load implements sdk.Source.
func (s source) Load(_ context.Context, dataID string) (string, error) {
	if s.process.hasOutdatedRulesFile && time.Since(s.process.id.Start) < 40*tick {
		return "", errDisconnected // the server accepts the new process late
	}
	time.Sleep(s.process.delay("load", s.process.sim.cfg.limits.rulesDelay))
	if s.process.isDisconnected.Load() {
		return "", errDisconnected
	}
	return s.process.sim.config.get(dataID), nil
}

// Watch implements sdk.Source.
func (s source) Watch(dataID string, changed func(string)) (func(), error) {
	if s.process.isDisconnected.Load() {
		return nil, errDisconnected
	}
	c := s.process.sim.config
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.watchers[dataID] == nil {
		c.watchers[dataID] = map[int]*watcher{}
	}
	id := c.nextWatcherID
	c.nextWatcherID++
	c.watchers[dataID][id] = &watcher{s.process, changed}
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.watchers[dataID], id)
	}, nil
}

// reporter receives the reports of one process.
type reporter struct{ process *process }

// Report implements sdk.Reporter.
func (r reporter) Report(_ context.Context, report sdk.Report) error {
	time.Sleep(r.process.delay("report", 20))
	if r.process.isDisconnected.Load() || r.process.sim.cfg.losesMessages && r.process.random("lost report", 20) == 0 {
		return errDisconnected
	}
	s := r.process.sim.config
	s.mu.Lock()
	defer s.mu.Unlock()
	s.agents[report.Identity.Boot] = report
	r.process.sim.checker.onReport(r.process, report)
	return nil
}

// Close implements sdk.Reporter.
func (r reporter) Close(context.Context) error {
	if !r.process.isDisconnected.Load() {
		r.process.sim.config.removeReport(r.process.id.Boot)
	}
	return nil
}
