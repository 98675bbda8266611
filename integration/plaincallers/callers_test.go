package plaincallers_test

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/javacaller"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// settle is the time after which a caller counts as not following a change.
const settle = 4 * time.Second

// TestWhatCallersFollow is a single test, because each start of a Java process takes seconds. It
// first replaces one of two plain providers, then edits the records of plain providers, and finally
// uses providers with the SDK.
func TestWhatCallersFollow(t *testing.T) {
	s := nacos.Shared(t)
	// Start them one after the other. If two providers of a new interface start at the same time,
	// one of them fails in dubbo-go, because both try to create the document with the name of the
	// application.
	first := plainProvider(t, s)
	waitListed(t, s, first)
	second := plainProvider(t, s)
	waitListed(t, s, second)
	f := newFleet(t, s)
	f.pushed(t, "both", func(byPort map[int]javacaller.PushInstance) bool { return len(byPort) == 2 })
	first = f.adoption(t, first, second)
	f.fields(t, first, second)
	f.rules(t, first, second)
}

// fields measures how callers react to each field of a record.
func (f *fleet) fields(t *testing.T, first, second *dubbotest.Node) {
	t.Helper()
	table := newTable("fields", "caller | registration | balancer")
	f.measure(t, table, "as dubbo-go registers", first, evenly)
	for _, fd := range fields(time.Now()) {
		f.apply(t, fd, first, second)
		f.measure(t, table, fd.title, first, fd.judge)
	}
	table.check(t)
}

// rules measures how callers react to the rules. It replaces the plain providers with providers
// that follow the rules.
func (f *fleet) rules(t *testing.T, old ...*dubbotest.Node) {
	t.Helper()
	rules := rulestest.New(t, f.server.Addr(), rulesGroup)
	publish := func(share sdk.PerColor[int], blue sdk.Stage) {
		rules.Publish(rulestest.Active("release", service, share, sdk.PerColor[sdk.Stage]{Blue: blue, Green: sdk.Full}))
	}
	publish(sdk.Both(1), sdk.Full)
	blue, green := colored(t, f.server, "blue"), colored(t, f.server, "green")
	for _, n := range old {
		n.Stop()
	}
	table := newTable("rules", "caller | registration | balancer")
	step := func(column string, share sdk.PerColor[int], stage sdk.Stage, weights [2]float64, judge func(float64) string) {
		publish(share, stage)
		f.pushed(t, column, func(byPort map[int]javacaller.PushInstance) bool {
			return byPort[blue.Cfg.Port].Weight == weights[0] && byPort[green.Cfg.Port].Weight == weights[1] && len(byPort) <= 2
		})
		f.measure(t, table, column, blue, judge)
	}
	step("share 1:1", sdk.PerColor[int]{Blue: 1, Green: 1}, sdk.Full, [2]float64{100, 100}, evenly)
	step("share 9:1", sdk.PerColor[int]{Blue: 9, Green: 1}, sdk.Full, [2]float64{100, 11}, nineToOne)
	step("share 0:1, registered", sdk.PerColor[int]{Green: 1}, sdk.Registered, [2]float64{1, 100}, leak)
	step("out", sdk.PerColor[int]{Green: 1}, sdk.Out, [2]float64{0, 100}, leaving)
	table.check(t)
}

func colored(t *testing.T, s *nacos.Server, color string) *dubbotest.Node {
	t.Helper()
	return dubbotest.Start(t, dubbotest.Config{
		App: service, Color: color, Registry: s.Addr(), RulesGroup: rulesGroup, Mode: dubbotest.All, Provide: []string{iface}, Quick: true,
	})
}

// measure evaluates the calls of all callers and adds a column to the table.
func (f *fleet) measure(t *testing.T, table *table, column string, of *dubbotest.Node, judge func(part float64) string) {
	t.Helper()
	since := time.Now()
	<-time.After(settle)
	for _, c := range f.callers {
		want := table.expected(t, c.name(), column)
		for {
			part := f.part(t, c, of)
			text := judge(part)
			if text == want || *update && time.Since(since) > 2*settle || time.Since(since) > eventually.Limit {
				table.set(c.name(), column, text)
				t.Logf("%s: %s: %.3f, %s", c.name(), column, part, text)
				break
			}
		}
	}
}

// part returns the fraction of a sample of calls that a provider gets. No call may fail.
func (f *fleet) part(t *testing.T, c *caller, of *dubbotest.Node) float64 {
	t.Helper()
	got, failed := c.call(t, sample)
	if failed > 0 {
		t.Errorf("%s: %d of %d calls failed", c.name(), failed, sample)
	}
	return float64(got[of.Cfg.Port]) / sample
}

func plainProvider(t *testing.T, s *nacos.Server) *dubbotest.Node {
	t.Helper()
	return dubbotest.Start(t, dubbotest.Config{
		App: service, Plain: true, Registry: s.Addr(), Mode: dubbotest.All, Provide: []string{iface}, Quick: true,
	})
}

// waitListed waits until the registry contains these providers under both names.
func waitListed(t *testing.T, s *nacos.Server, providers ...*dubbotest.Node) {
	t.Helper()
	for _, name := range names {
		for _, p := range providers {
			eventually.True(t, name+" is registered", func() bool {
				list, err := s.AdminList(t.Context(), group, name)
				if err != nil {
					t.Fatal(err)
				}
				for _, i := range list {
					if i.Port == p.Cfg.Port {
						return true
					}
				}
				return false
			})
		}
	}
}
