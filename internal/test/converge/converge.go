package converge

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Target configures a measurement.
type Target struct {
	Addr    string // host:port of the server
	Readers int    // processes that link only the SDK
	Callers int    // dubbo-go callers, in addition to one provider of each colour
	Plain   int    // dubbo-go callers without the SDK, which are measured only in aborts
	Flips   int    // number of changes that move the whole share to the other colour
	Aborts  int    // number of aborts of a colour that has the whole share
}

// Flip contains the durations for one publish. Each duration begins just before the publish.
type Flip struct {
	Publish time.Duration   // until the publish returned; 0 for an abort, which continues in the background
	Readers []time.Duration // until each reader had applied the rules, ascending
	Callers []time.Duration // until each caller started the first call after which all replies come from the new colour, ascending
	Plain   []time.Duration // the same for callers without the SDK
}

// Result contains one Flip for each publish.
type Result []Flip

// String returns one line for each publish.
func (r Result) String() string {
	var b strings.Builder
	for i, f := range r {
		ms := func(d time.Duration) int64 { return d.Milliseconds() }
		fmt.Fprintf(&b, "%d: published in %d ms; %d readers: median %d ms, last %d ms; %d callers: median %d ms, last %d ms\n",
			i+1, ms(f.Publish), len(f.Readers), ms(f.Readers[len(f.Readers)/2]), ms(f.Readers[len(f.Readers)-1]),
			len(f.Callers), ms(f.Callers[len(f.Callers)/2]), ms(f.Callers[len(f.Callers)-1]))
		for _, d := range f.Plain {
			fmt.Fprintf(&b, "   without the SDK: %d ms\n", ms(d))
		}
	}
	return b.String()
}

// noPoll is a poll interval that is longer than any test.
const noPoll = 24 * time.Hour

// streak is how many consecutive replies must come from the new colour. Before a publish there is
// none.
const streak = 20

// Run starts the processes and measures how long they take to follow each change. The processes do
// not poll the rules, so the results show only the time of pushes. The test binary must call
// dubbotest.Main first.
func Run(t testing.TB, target Target) (flips, aborts Result) {
	t.Helper()
	r := newRules(t, target.Addr)
	colors := []sdk.Color{sdk.Blue, sdk.Green}
	r.send(all(colors[0]))
	readers := startReaders(t, target.Addr, target.Readers)
	node := func(cfg dubbotest.Config) *dubbotest.Node {
		cfg.Registry, cfg.RulesGroup, cfg.Version, cfg.Quick = target.Addr, group, "v1", true
		cfg.PollMs = int(noPoll.Milliseconds())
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
		n.Ready()
	}
	callers := nodes[len(colors):]
	dubbotest.AwaitListed(t, nodes[:len(colors)]...)
	var plain []*dubbotest.Node
	for range target.Plain {
		n := node(dubbotest.Config{App: "converge-plain", Consume: []string{iface}, Plain: true})
		n.Ready()
		plain = append(plain, n)
	}
	readers.wait(r.revision)
	awaitBothColors(t, callers, colors[0])
	m := &measure{t, readers, callers, plain}
	for range target.Flips {
		flips = append(flips, m.flip(r, colors[(len(flips)+1)%2]))
	}
	return flips, m.aborts(target, colors[len(flips)%2])
}

func all(c sdk.Color) (share sdk.PerColor[int]) {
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
		n.Follow(iface, color.String(), streak)()
	}
}

// measure contains the processes that are measured.
type measure struct {
	t       testing.TB
	readers *readers
	callers []*dubbotest.Node
	plain   []*dubbotest.Node
}

// flip moves the whole share to one colour.
func (m *measure) flip(r *rules, color sdk.Color) (f Flip) {
	took := time.Duration(0)
	f = m.follow(color, func() (began time.Time, revision int64) {
		began, took = r.send(all(color))
		return began, r.revision
	})
	f.Publish = took
	return f
}

// aborts repeatedly aborts a colour that has the whole share.
func (m *measure) aborts(target Target, color sdk.Color) (result Result) {
	s := store.New(rulestest.Open(m.t, target.Addr, group), store.WithClientTimeout(time.Second), store.WithQuiet(time.Second))
	ctx := m.t.Context()
	for range target.Aborts {
		if len(result) > 0 {
			m.must(s.Open(ctx, channel, color))
			m.must(s.Share(ctx, channel, all(color)))
		}
		doc, err := s.Document(ctx, channel)
		if err != nil {
			m.t.Fatal(err)
		}
		ended := make(chan error, 1)
		var began time.Time
		var waits []func() time.Time
		for _, n := range m.plain {
			n.Follow(iface, color.String(), streak)()
			waits = append(waits, n.Follow(iface, color.Other().String(), streak))
		}
		f := m.follow(color.Other(), func() (time.Time, int64) {
			began = time.Now()
			go func() {
				_, err := s.Abort(ctx, channel, color, false)
				ended <- err
			}()
			return began, doc.Revision + 1
		})
		for _, wait := range waits {
			f.Plain = append(f.Plain, wait().Sub(began))
		}
		result = append(result, f)
		if err := <-ended; err != nil {
			m.t.Fatal(err)
		}
	}
	return result
}

func (m *measure) must(_ any, err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

// follow publishes a change and waits until all processes follow it. The callers send calls from
// before publish until the replies come from the new colour. publish returns the revision that the
// readers must apply.
func (m *measure) follow(color sdk.Color, publish func() (began time.Time, revision int64)) (f Flip) {
	var waits []func() time.Time
	for _, n := range m.callers {
		waits = append(waits, n.Follow(iface, color.String(), streak))
	}
	began, revision := publish()
	for _, at := range m.readers.wait(revision) {
		f.Readers = append(f.Readers, at.Sub(began))
	}
	for _, wait := range waits {
		f.Callers = append(f.Callers, wait().Sub(began))
	}
	slices.Sort(f.Readers)
	slices.Sort(f.Callers)
	return f
}
