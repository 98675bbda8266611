package converge

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Target configures a measurement.
type Target struct {
	Addr         string // host:port of the server
	Readers      int    // processes that link only the SDK
	Callers      int    // dubbo-go callers, in addition to one provider of each colour
	PlainCallers int    // dubbo-go callers without the SDK, which are measured only in aborts
	ShareChanges int    // number of changes that move the whole share to the other colour
	Aborts       int    // number of aborts of a colour that has the whole share
}

// Latencies contains the durations for one publish. Each duration begins just before the publish.
type Latencies struct {
	Publish      time.Duration   // until the publish returned; 0 for an abort, which continues in the background
	Readers      []time.Duration // until each reader had applied the rules, ascending
	Callers      []time.Duration // until each caller started the first call after which all replies come from the new colour, ascending
	PlainCallers []time.Duration // the same for callers without the SDK
}

// Result contains one Flip for each publish.
type Result []Latencies

// String returns one line for each publish.
func (r Result) String() string {
	var b strings.Builder
	for i, f := range r {
		ms := func(d time.Duration) int64 { return d.Milliseconds() }
		fmt.Fprintf(&b, "%d: published in %d ms; %d readers: median %d ms, last %d ms; %d callers: median %d ms, last %d ms\n",
			i+1, ms(f.Publish), len(f.Readers), ms(f.Readers[len(f.Readers)/2]), ms(f.Readers[len(f.Readers)-1]),
			len(f.Callers), ms(f.Callers[len(f.Callers)/2]), ms(f.Callers[len(f.Callers)-1]))
		for _, d := range f.PlainCallers {
			fmt.Fprintf(&b, "   without the SDK: %d ms\n", ms(d))
		}
	}
	return b.String()
}

// disabledPollInterval is a poll interval that is longer than any test.
const disabledPollInterval = 24 * time.Hour

// requiredConsecutiveReplies is how many consecutive replies must come from the new colour. Before a publish there is
// none.
const requiredConsecutiveReplies = 20

// Run starts the processes and measures how long they take to follow each change. The processes do
// not poll the rules, so the results show only the time of pushes. The test binary must call
// dubbotest.Main first.
func Run(t testing.TB, target Target) (flips, aborts Result) {
	t.Helper()
	r := newRules(t, target.Addr)
	colors := []sdk.Color{sdk.Blue, sdk.Green}
	r.publishShare(fullShare(colors[0]))
	readers := startReaders(t, target.Addr, target.Readers)
	node := func(cfg dubbotest.Config) *dubbotest.Node {
		cfg.Registry, cfg.RulesGroup, cfg.Version, cfg.SkipStopNotice = target.Addr, group, "v1", true
		cfg.PollMs = int(disabledPollInterval.Milliseconds())
		return dubbotest.Spawn(t, cfg)
	}
	var nodes []*dubbotest.Node
	for _, c := range colors {
		nodes = append(nodes, node(dubbotest.Config{App: service, Color: c.String(), Provide: []string{iface}}))
	}
	for range target.Callers {
		nodes = append(nodes, node(dubbotest.Config{App: "converge-gateway", Consume: []string{iface}}))
	}
	for _, n := range nodes {
		n.AwaitReady()
	}
	callers := nodes[len(colors):]
	dubbotest.AwaitListed(t, nodes[:len(colors)]...)
	var plain []*dubbotest.Node
	for range target.PlainCallers {
		n := node(dubbotest.Config{App: "converge-plain", Consume: []string{iface}, WithoutSDK: true})
		n.AwaitReady()
		plain = append(plain, n)
	}
	readers.awaitRevision(r.revision)
	awaitBothColors(t, callers, colors[0])
	m := &measurement{t, readers, callers, plain}
	for range target.ShareChanges {
		flips = append(flips, m.measureShareChange(r, colors[(len(flips)+1)%2]))
	}
	return flips, m.measureAborts(target, colors[len(flips)%2])
}

func fullShare(c sdk.Color) (share sdk.PerColor[int]) {
	if c == sdk.Blue {
		share.Blue = 100
	} else {
		share.Green = 100
	}
	return share
}

// awaitBothColors waits until all callers see both colours and call the given one.
func awaitBothColors(t testing.TB, callers []*dubbotest.Node, color sdk.Color) {
	t.Helper()
	for _, n := range callers {
		eventually.True(t, "a caller has converged", func() bool {
			s := n.State().Channels
			return len(s) == 1 && s[0].Converged == 1 && len(n.Call(iface, "", 1, 1).Errors) == 0
		})
		n.CallUntilColor(iface, color.String(), requiredConsecutiveReplies)()
	}
}

// measurement contains the processes that are measured.
type measurement struct {
	t            testing.TB
	readers      *readers
	callers      []*dubbotest.Node
	plainCallers []*dubbotest.Node
}

// measureShareChange moves the whole share to one colour.
func (m *measurement) measureShareChange(r *rules, color sdk.Color) (f Latencies) {
	took := time.Duration(0)
	f = m.measureChange(color, func() (began time.Time, revision int64) {
		began, took = r.publishShare(fullShare(color))
		return began, r.revision
	})
	f.Publish = took
	return f
}

// measureAborts repeatedly aborts a colour that has the whole share.
func (m *measurement) measureAborts(target Target, color sdk.Color) (result Result) {
	s := store.New(rulestest.Open(m.t, target.Addr, group), store.WithClientTimeout(time.Second), store.WithQuiet(time.Second))
	ctx := m.t.Context()
	for range target.Aborts {
		if len(result) > 0 {
			m.must(s.Open(ctx, channel, color))
			m.must(s.Share(ctx, channel, fullShare(color)))
		}
		doc, err := s.Document(ctx, channel)
		if err != nil {
			m.t.Fatal(err)
		}
		ended := make(chan error, 1)
		var began time.Time
		var waits []func() time.Time
		for _, n := range m.plainCallers {
			n.CallUntilColor(iface, color.String(), requiredConsecutiveReplies)()
			waits = append(waits, n.CallUntilColor(iface, color.Other().String(), requiredConsecutiveReplies))
		}
		f := m.measureChange(color.Other(), func() (time.Time, int64) {
			began = time.Now()
			go func() {
				_, err := s.Abort(ctx, channel, color, false)
				ended <- err
			}()
			return began, doc.Revision + 1
		})
		for _, wait := range waits {
			f.PlainCallers = append(f.PlainCallers, wait().Sub(began))
		}
		result = append(result, f)
		if err := <-ended; err != nil {
			m.t.Fatal(err)
		}
	}
	return result
}

func (m *measurement) must(_ any, err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

// measureChange publishes a change and waits until all processes follow it. The callers send calls from
// before publish until the replies come from the new colour. publish returns the revision that the
// readers must apply.
func (m *measurement) measureChange(color sdk.Color, publish func() (began time.Time, revision int64)) (f Latencies) {
	var waits []func() time.Time
	for _, n := range m.callers {
		waits = append(waits, n.CallUntilColor(iface, color.String(), requiredConsecutiveReplies))
	}
	began, revision := publish()
	for _, at := range m.readers.awaitRevision(revision) {
		f.Readers = append(f.Readers, at.Sub(began))
	}
	for _, wait := range waits {
		f.Callers = append(f.Callers, wait().Sub(began))
	}
	slices.Sort(f.Readers)
	slices.Sort(f.Callers)
	return f
}
