// Package fleetsim simulates the requests and the reports of a channel's processes, second by second.
// It has no clock, no goroutines and no network, and counts with the recorder of real processes. Tests
// of the gate health and of its pages use it.
package fleetsim

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ReportInterval is the time between two reports of a process.
const ReportInterval = 11 * time.Second

// Fleet is a channel in which green has the old code and blue is about to get the new.
type Fleet struct {
	Channel   *sdk.Channel
	Now       time.Time
	Rand      *rand.Rand
	Processes []*Process
}

// Process is one process of a [Fleet].
type Process struct {
	sdk.Identity
	// IsCutOff hides its report, and HasNoCounts the outcomes in it.
	IsCutOff, HasNoCounts bool
	// LacksMidway clears [outcome.History.LaterScopes], as in the reports of 0.9.0.
	LacksMidway bool
	// Heap is its live heap in bytes.
	Heap int64
	// ClockSkew is the error of its clock.
	ClockSkew time.Duration
	// Sections are those of its reports.
	Sections map[string][]json.RawMessage

	fleet        *Fleet
	recorder     outcome.Recorder
	report       sdk.Report
	nextReportAt time.Time
}

// New returns a fleet in the channel "checkout" with a number of processes for each service and colour.
// Blue is out. The fleet also has one process "gateway" outside of the channel.
func New(seed uint64, now time.Time, perColor int, services ...string) *Fleet {
	f := &Fleet{Rand: rand.New(rand.NewPCG(seed, 36)), Now: now, Channel: &sdk.Channel{
		Name: "checkout", Revision: 1, State: sdk.Active, Services: services, Release: sdk.Release{ID: "r1", Stable: sdk.Green},
		Share: sdk.PerColor[int]{Green: 1}, Stage: sdk.PerColor[sdk.Stage]{Blue: sdk.Out, Green: sdk.Full},
	}}
	for _, service := range services {
		for _, color := range sdk.Colors {
			for range perColor {
				f.Start(service, color)
			}
		}
	}
	f.Start("gateway", sdk.Neutral)
	return f
}

// Start adds a process on a host of its own.
func (f *Fleet) Start(service string, color sdk.Color) *Process {
	boot := fmt.Sprintf("%012x", f.Rand.Uint64()>>16)
	p := &Process{Service: service, Color: color, Host: "host-" + boot, Boot: boot, Start: f.Now, fleet: f}
	if color != sdk.Blue {
		p.recorder.ReceivedRequests.Add(1) // it has served before
	}
	p.sampleOutcomes()
	p.updateReport()
	p.nextReportAt = f.Now.Add(time.Duration(f.Rand.Int64N(int64(ReportInterval))))
	f.Processes = append(f.Processes, p)
	return p
}

// Kill removes a process without notice.
func (f *Fleet) Kill(p *Process) {
	f.Processes = slices.DeleteFunc(f.Processes, func(other *Process) bool { return other == p })
}

// ProcessesOf returns the processes of a service and colour.
func (f *Fleet) ProcessesOf(service string, color sdk.Color) (found []*Process) {
	for _, p := range f.Processes {
		if p.Service == service && p.Color == color {
			found = append(found, p)
		}
	}
	return found
}

// RandomProcess returns a random process of a service and colour.
func (f *Fleet) RandomProcess(service string, color sdk.Color) *Process {
	all := f.ProcessesOf(service, color)
	return all[f.Rand.IntN(len(all))]
}

// SetBlueShare gives blue a percentage of the requests. It opens blue if that is out.
func (f *Fleet) SetBlueShare(percent int) {
	f.Publish(func(ch *sdk.Channel) {
		ch.Share, ch.Stage.Blue = sdk.PerColor[int]{Blue: percent, Green: 100 - percent}, sdk.Consuming
	})
}

// Publish changes the rules. All processes follow and report at once.
func (f *Fleet) Publish(change func(*sdk.Channel)) {
	f.Channel = f.Channel.Clone()
	change(f.Channel)
	f.Channel.Revision, f.Channel.Publish.At = f.Channel.Revision+1, f.Now
	for _, p := range f.Processes {
		p.sampleOutcomes()
		p.updateReport()
	}
}

// SimulateSecond calls request for each request of one second, which arrive at random with a mean rate. Then it
// advances the time, and the processes report if that is due.
func (f *Fleet) SimulateSecond(rate float64, request func(color sdk.Color, seed uint32)) {
	for at := f.Rand.ExpFloat64(); at < rate; at += f.Rand.ExpFloat64() {
		color := sdk.Green
		if f.Rand.IntN(f.Channel.Share.Blue+f.Channel.Share.Green) < f.Channel.Share.Blue {
			color = sdk.Blue
		}
		request(color, f.Rand.Uint32())
	}
	f.Now = f.Now.Add(time.Second)
	for _, p := range f.Processes {
		if p.sampleOutcomes(); !f.Now.Before(p.nextReportAt) {
			p.updateReport()
			p.nextReportAt = f.Now.Add(ReportInterval)
		}
	}
}

// Reports returns the last report of each process that is not cut off.
func (f *Fleet) Reports() (all []sdk.Report) {
	for _, p := range f.Processes {
		if !p.IsCutOff {
			all = append(all, p.report)
		}
	}
	return all
}

// Count counts a request that has ended, an attempt or a logged error.
func (p *Process) Count(kind outcome.Kind, name string, color sdk.Color, seed uint32, hasFailed bool, took time.Duration) {
	if key := (outcome.Key{Kind: kind, Color: outcome.Color(color), Name: name}); kind == outcome.Attempt || kind == outcome.Log {
		p.Counts().Count(key, seed, hasFailed, outcome.Untimed)
	} else {
		p.Handle(outcome.Request{Key: key, Seed: seed, HasFailed: hasFailed, Took: took})
	}
}

// Handle counts a request that has ended. Like a real process, it times a sample of the requests.
func (p *Process) Handle(r outcome.Request, marks ...outcome.Mark) {
	if r.Seed%4 != 0 && !p.recorder.ShouldTime() {
		r.Took = outcome.Untimed
	}
	for _, m := range marks {
		p.recorder.AddMark(&r.Marks, m)
	}
	p.Counts().CountRequest(&r)
}

// HandleForSender counts work that has ended by the colour that it has carried, as a neighbour does.
func (p *Process) HandleForSender(r outcome.Request) {
	r.Took = outcome.Untimed
	p.recorder.AsNeighbor(p.fleet.Channel.Name).CountForSender(&r, p.fleet.Channel.Revision)
}

// Counts returns the counters of the channel.
func (p *Process) Counts() *outcome.Channel { return p.recorder.Channel(p.fleet.Channel.Name) }

func (p *Process) sampleOutcomes() {
	ch := p.fleet.Channel
	r := outcome.Release{Channel: ch.Name, ID: ch.Release.ID, IsMember: p.Color != sdk.Neutral, ReportInterval: ReportInterval}
	for _, color := range sdk.Colors {
		r.IsOut[color], r.Share[color] = ch.StageOf(color) == sdk.Out, ch.Share.Of(color)
	}
	asNeighbor := r
	asNeighbor.Role, asNeighbor.IsMember = outcome.NeighborWork, false
	p.recorder.Sample(p.fleet.Now.Add(p.ClockSkew), []outcome.Release{r, asNeighbor})
}

func (p *Process) updateReport() {
	ch, now := p.fleet.Channel, p.fleet.Now.Add(p.ClockSkew)
	of := sdk.ChannelReport{Channel: ch.Name, Revision: ch.Revision, Converged: ch.Revision}
	if !p.HasNoCounts {
		of.Totals = p.Counts().TotalsText(now, p.Heap, 0)
		of.Outcomes = p.Counts().Text(now, ReportInterval)
	}
	if counts := p.recorder.AsNeighbor(ch.Name); counts.HasCounts() {
		of.NeighborTotals = counts.TotalsText(now, 0, 0)
		of.NeighborOutcomes = counts.Text(now, ReportInterval)
	}
	if p.LacksMidway {
		history, _ := outcome.Parse(of.Outcomes)
		history.LaterScopes = 0
		of.Outcomes = history.Text()
	}
	p.report = sdk.Report{Identity: p.Identity, Seq: p.report.Seq + 1, At: now, Origin: sdk.FromSource, Channels: []sdk.ChannelReport{of}, Sections: p.Sections}
}
