package guard

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/instancelist"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// recordsOf returns the plans for one address. A word such as "v1@7" has the version and the timestamp of one record.
func recordsOf(text string) (plans []Plan) {
	for word := range strings.FieldsSeq(text) {
		i := javaInstance("10.0.0.1", "blue")
		i.Metadata[registry.KeyVersion], i.Metadata[timestampMetadataKey], _ = strings.Cut(word, "@")
		plans = append(plans, Plan{Steps: []Step{{Instance: i}}})
	}
	return plans
}

func TestRestartsAreRecognised(t *testing.T) {
	for name, c := range map[string]struct {
		reads       string // separated by commas
		wantRestart bool
		wantVersion string
	}{
		"unchanged":                   {"v1@1 v1@2, v1@1 v1@2", false, "v1"},
		"new timestamps":              {"v1@1 v1@2, v1@8 v1@9", true, "v1"},
		"clock was set back":          {"v1@8, v1@1", true, "v1"},
		"records go one by one":       {"v1@1 v1@2, v1@1", false, "v1"},
		"only one record has version": {"v1@1 @2, @2", false, "v1"},
		"an old record stays":         {"v1@1 v1@2, v1@1 v2@9", true, "v2"},
		"reconnects":                  {"v1@1, , v1@1", false, "v1"},
		"no timestamp, unchanged":     {"v1, v1", false, "v1"},
		"no timestamp, new version":   {"v1, v2", true, "v2"},
		"no timestamp, returns":       {"v1, , v1", true, "v1"},
	} {
		var tracker processTracker
		var first, last instancelist.Instance
		for n, read := range strings.Split(c.reads, ",") {
			tracker.observe(recordsOf(read), time.Unix(int64(n), 0))
			for _, last = range tracker.registered() {
				if n == 0 {
					first = last
				}
			}
		}
		if (first.Boot != last.Boot) != c.wantRestart || (first.Start != last.Start) != c.wantRestart || last.Version != c.wantVersion {
			t.Errorf("%s: got %+v and then %+v; want restart = %t, version %s", name, first, last, c.wantRestart, c.wantVersion)
		}
	}
}

func TestStartComesFromTheTimestampOnlyAtTheFirstRead(t *testing.T) {
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	earlier, later := now.Add(-time.Hour).UnixMilli(), now.Add(time.Hour).UnixMilli()
	for name, c := range map[string]struct {
		isFirstRead     bool
		timestamp, want int64
	}{
		"first read": {true, earlier, earlier},
		"fast clock": {true, later, now.UnixMilli()},
		"seconds":    {true, earlier / 1000, now.UnixMilli()},
		"later read": {false, earlier, now.UnixMilli()},
	} {
		var tracker processTracker
		if !c.isFirstRead {
			tracker.observe(nil, now)
		}
		tracker.observe(recordsOf(fmt.Sprint("v1@", c.timestamp)), now)
		if got := tracker.registered()[0].Start; got != c.want {
			t.Errorf("%s: got the start %d, want %d", name, got, c.want)
		}
	}
}

// wantReported checks the list in the next report; -1 instances means that it has no list.
func (b *testGuard) wantReported(what string, instances int, isVacant bool) {
	b.t.Helper()
	report := b.client.State()
	pages, err := sdk.ReadSections[instancelist.Page](&report, instancelist.Section)
	count, gotVacant := -1, false
	for _, p := range pages {
		count, gotVacant = max(count, 0)+len(p.Instances), gotVacant || p.IsVacant
	}
	if err != nil || count != instances || gotVacant != isVacant || len(report.Problems) > 0 {
		b.t.Errorf("%s: got %d instances, vacant = %t, %v, %q; want %d, %t", what, count, gotVacant, err, report.Problems, instances, isVacant)
	}
}

func TestAnEmptyListIsProofOnlyAfterSomeTime(t *testing.T) {
	runWithFakeClock(t, blueAndGreenInstances, bothColorsServing(), func(b *testGuard) {
		after := func(d time.Duration, change func(*fakeRegistry)) {
			b.fake.set(change)
			b.advanceClock(d)
		}
		b.advanceClock(2 * jitter)
		after(time.Minute, func(f *fakeRegistry) { f.err = errors.New("down") })
		b.wantReported("Nacos is down", 1, false)
		after(vacancyDelay-time.Second, func(f *fakeRegistry) { f.err = nil; delete(f.registeredInstances, "10.0.0.1:20880") })
		b.wantReported("the instance may reconnect", 0, false)
		b.advanceClock(3 * time.Second)
		b.wantReported("the instance is gone", 0, true)
		after(time.Minute, func(f *fakeRegistry) { f.err = errors.New("down") })
		b.wantReported("Nacos is down again", 0, false)
		after(time.Minute, func(f *fakeRegistry) {
			f.err = nil
			f.registeredInstances["10.0.0.3:20880"] = javaInstance("10.0.0.3", "")
		})
		b.wantReported("an instance has no colour", 0, false)
	})
}

func TestLargeServiceFitsIntoAReport(t *testing.T) {
	for count, want := range map[int]int{500: 500, 2000: -1} {
		list := make([]Instance, count)
		for n := range list {
			list[n] = javaInstance(fmt.Sprintf("10.200.%d.%d", 100+n/100, 100+n%100), "blue")
			list[n].Metadata[registry.KeyVersion] = "2.31.0-0123456789ab"
		}
		runWithFakeClock(t, list, bothColorsServing(), func(b *testGuard) {
			b.advanceClock(2 * time.Second)
			b.wantReported(fmt.Sprint(count, " instances"), want, false)
		})
	}
}

func TestWrongVersionGetsTheLowestWeight(t *testing.T) {
	list := []Instance{javaInstance("10.0.0.1", "blue"), javaInstance("10.0.0.2", "blue"), javaInstance("10.0.0.3", "blue")}
	list[0].Metadata[registry.KeyVersion], list[1].Metadata[registry.KeyVersion] = "v2", "v1"
	ch := bothColorsServing()
	ch.Versions = &sdk.PerColor[map[string]string]{Blue: map[string]string{"order": "v2"}}
	runWithFakeClock(t, list, ch, func(b *testGuard) {
		b.advanceClock(2 * jitter)
		b.wantEdits("right, wrong and no version", "10.0.0.1:20880 true 100", "10.0.0.2:20880 true 1", "10.0.0.3:20880 true 100")
	})
}

// Nacos applies an edit to the next instance at the address, which may have the other colour.
func TestRegisteredColorIsNotOverwritten(t *testing.T) {
	blue, plain := javaInstance("10.0.0.1", ""), javaInstance("10.0.0.2", "")
	blue.Weight, blue.Metadata[registry.KeyColor] = 7, "blue"
	p := newPlans(enabledState, sdk.Identity{Service: "order", Color: sdk.Blue}, [][]Instance{{blue, plain}}, nil)[0]
	if len(p.Steps) != 1 || len(p.Uncoloured) != 1 || p.Steps[0].Edit.Metadata[registry.KeyColor] != "" {
		t.Errorf("got %+v, want one edit without a colour, and one instance without a colour", p)
	}
	if blue.hasModifiedWeight() {
		t.Error("the instance's own weight counts as one from the rules")
	}
}

func TestFixOfAServiceThatIsDownStartsDisabled(t *testing.T) {
	runWithFakeClock(t, blueAndGreenInstances[:1], bothColorsServing(), func(b *testGuard) {
		b.advanceClock(2 * jitter)
		b.takeEdits()
		ch := blueDrained()
		ch.Waived = &sdk.PerColor[[]string]{Green: []string{"order"}}
		b.publish(ch)
		b.advanceClock(time.Minute)
		b.wantEdits("the last instance that serves")
		b.fake.set(func(f *fakeRegistry) { f.registeredInstances["10.0.0.9:20880"] = javaInstance("10.0.0.9", "blue") })
		b.advanceClock(time.Minute)
		b.wantEdits("a new instance", "10.0.0.9:20880 false 1")
	})
}
