package guard

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"reflect"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

// fakeRegistry is a registry with the instances that their owners register, and edits that override them.
type fakeRegistry struct {
	mu                  sync.Mutex
	registeredInstances map[string]Instance // by address
	edits               map[string]Edit
	writes              []string
	err                 error
}

func (f *fakeRegistry) List(context.Context, string, string) ([]Instance, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.err != nil {
		return nil, f.err
	}
	var list []Instance
	for _, address := range slices.Sorted(maps.Keys(f.registeredInstances)) {
		i := f.registeredInstances[address]
		i.Metadata = maps.Clone(i.Metadata)
		if e, ok := f.edits[address]; ok {
			i.Enabled, i.Weight = e.Enabled, e.Weight
			maps.Copy(i.Metadata, e.Metadata)
		}
		list = append(list, i)
	}
	return list, nil
}

func (f *fakeRegistry) Edit(_ context.Context, _, _ string, e Edit) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.err != nil {
		return f.err
	}
	f.edits[e.Address()] = e
	f.writes = append(f.writes, fmt.Sprintf("%s %t %g", e.Address(), e.Enabled, e.Weight))
	return nil
}

func (f *fakeRegistry) set(change func(*fakeRegistry)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	change(f)
}

// javaInstance returns an instance as its own client registers it.
func javaInstance(ip, side string) Instance {
	return Instance{IP: ip, Port: 20880, Cluster: "DEFAULT", Weight: 1, Enabled: true, Healthy: true, Metadata: map[string]string{"side": side}}
}

func colorFromMetadata(i Instance) sdk.Color {
	c, _ := sdk.ParseColor(i.Metadata["side"])
	return c
}

// testGuard is a guard of blue in a synctest bubble.
type testGuard struct {
	t        *testing.T
	fake     *fakeRegistry
	source   *sdk.MemorySource
	client   *sdk.Client
	guard    *Guard
	log      bytes.Buffer
	revision int64
}

const jitter = 5 * time.Second

func runWithFakeClock(t *testing.T, list []Instance, first *sdk.Channel, test func(*testGuard)) {
	synctest.Test(t, func(t *testing.T) {
		b := &testGuard{t: t, fake: &fakeRegistry{registeredInstances: map[string]Instance{}, edits: map[string]Edit{}}}
		for _, i := range list {
			b.fake.registeredInstances[i.Address()] = i
		}
		var err error
		if b.source, err = sdk.NewMemorySource(); err != nil {
			t.Fatal(err)
		}
		if first != nil {
			b.publish(first)
		} else {
			b.source.SetError(errors.New("down"))
		}
		b.client = sdktest.NewClient(t, sdk.Identity{Service: "order", Color: sdk.Blue, Version: sdk.Guarded}, b.source, sdk.WithLogger(slog.New(slog.NewTextHandler(&b.log, nil))))
		b.guard = Start(b.client, b.fake, Config{ColorOf: colorFromMetadata})
		defer func() {
			if err := b.client.Shutdown(context.Background()); err != nil {
				t.Errorf("shutdown: %v", err)
			}
		}()
		synctest.Wait()
		test(b)
	})
}

func (b *testGuard) publish(ch *sdk.Channel) {
	b.t.Helper()
	b.revision++
	ch.Revision = b.revision
	doc, err := ch.Document()
	if err != nil {
		b.t.Fatal(err)
	}
	ix := sdk.Index{APIVersion: sdk.APIVersion, Revision: b.revision + 1, Channels: map[string]int64{ch.Name: ch.Revision}}
	index, err := ix.Document()
	if err != nil {
		b.t.Fatal(err)
	}
	b.source.Put(sdk.ChannelDataID(ch.Name), doc)
	b.source.Put(catalog.Index, index)
}

func (b *testGuard) advanceClock(d time.Duration) {
	time.Sleep(d) // in the bubble
	synctest.Wait()
}

// takeEdits returns the edits since the last call.
func (b *testGuard) takeEdits() []string {
	b.fake.mu.Lock()
	defer b.fake.mu.Unlock()
	w := b.fake.writes
	b.fake.writes = nil
	return w
}

func (b *testGuard) wantEdits(what string, writes ...string) {
	b.t.Helper()
	if got := b.takeEdits(); !slices.Equal(got, writes) {
		b.t.Errorf("%s: edits %q, want %q", what, got, writes)
	}
}

// wantLogCount checks how many records since the last call contain text.
func (b *testGuard) wantLogCount(what, text string, want int) {
	b.t.Helper()
	if got := bytes.Count(b.log.Bytes(), []byte(text)); got != want {
		b.t.Errorf("%s: %d records with %q, want %d:\n%s", what, got, text, want, b.log.String())
	}
	b.log.Reset()
}

// wantBlockers checks which colours and instances the process reports as not converged.
func (b *testGuard) wantBlockers(what string, want ...string) {
	b.t.Helper()
	s := b.client.State()
	c, _ := s.Of("checkout")
	if !slices.Equal(message.Strings(c.Blind), want) {
		b.t.Errorf("%s: blind to %q, want %q", what, c.Blind, want)
	}
}

func channelWithShares(blue, green int, stageBlue, stageGreen sdk.Stage) *sdk.Channel {
	return &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "checkout", Revision: 1, State: sdk.Active, Services: []string{"order"},
		Share: sdk.PerColor[int]{Blue: blue, Green: green}, Stage: sdk.PerColor[sdk.Stage]{Blue: stageBlue, Green: stageGreen}, WhenEmpty: sdk.UseOther,
	}
}

func bothColorsServing() *sdk.Channel { return channelWithShares(1, 1, sdk.Full, sdk.Full) }
func blueDrained() *sdk.Channel       { return channelWithShares(0, 1, sdk.Out, sdk.Full) }

var (
	blueAndGreenInstances = []Instance{javaInstance("10.0.0.1", "blue"), javaInstance("10.0.0.2", "green")}
	enabledState          = registry.State{Enabled: true, Weight: 100, MetaWeight: 100, Governed: true}
	disabledState         = registry.State{Weight: 1, Governed: true}
)

func TestNewPlans(t *testing.T) {
	id := sdk.Identity{Service: "order", Color: sdk.Blue}
	off := javaInstance("10.0.0.2", "green")
	off.Enabled = false
	ill := javaInstance("10.0.0.2", "green")
	ill.Healthy = false
	takenOut := javaInstance("10.0.0.1", "blue")
	takenOut.Enabled = false
	guarded := javaInstance("10.0.0.1", "blue")
	guarded.Enabled, guarded.Weight = false, 1
	guarded.Metadata[KeyGuard] = "2.5/true"
	type result struct {
		enabled bool
		weight  float64
		before  string
		held    bool
	}
	for _, c := range []struct {
		name string
		want registry.State
		list []Instance
		is   []result
	}{
		{"serving", enabledState, blueAndGreenInstances, []result{{true, 100, "1/true", false}}},
		{"drained", disabledState, blueAndGreenInstances, []result{{false, 1, "1/true", false}}},
		{"alone", disabledState, blueAndGreenInstances[:1], []result{{false, 1, "1/true", true}}},
		{"the other is disabled", disabledState, []Instance{blueAndGreenInstances[0], off}, []result{{false, 1, "1/true", true}}},
		{"the other is unhealthy", disabledState, []Instance{blueAndGreenInstances[0], ill}, []result{{false, 1, "1/true", true}}},
		{"only one without a colour is left", disabledState, []Instance{blueAndGreenInstances[0], javaInstance("10.0.0.3", "")}, []result{{false, 1, "1/true", true}}},
		{"disabled already", disabledState, []Instance{guarded}, []result{{false, 1, "2.5/true", false}}},
		{"back again", enabledState, []Instance{guarded}, []result{{true, 100, "2.5/true", false}}},
		{"was disabled before it was guarded", enabledState, []Instance{takenOut, off}, []result{{false, 100, "1/false", false}}},
		{"nobody of ours", enabledState, blueAndGreenInstances[1:], nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			var got []result
			for _, s := range newPlans(c.want, id, [][]Instance{c.list}, colorFromMetadata)[0].Steps {
				got = append(got, result{s.Edit.Enabled, s.Edit.Weight, s.Edit.Metadata[KeyGuard], s.Held})
				if s.Edit.Metadata[registry.KeyColor] != "blue" || s.Edit.Metadata[registry.KeyService] != "order" {
					t.Errorf("metadata %v, want blue of order", s.Edit.Metadata)
				}
			}
			if !reflect.DeepEqual(got, c.is) {
				t.Errorf("got %+v, want %+v", got, c.is)
			}
		})
	}
}

// An interface that only one colour offers is drained together with this colour.
func TestInterfaceOfOnlyOneColorIsDrained(t *testing.T) {
	for _, p := range newPlans(disabledState, sdk.Identity{Service: "order", Color: sdk.Blue}, [][]Instance{blueAndGreenInstances[:1], blueAndGreenInstances}, colorFromMetadata) {
		if len(p.Steps) != 1 || p.Steps[0].Held {
			t.Errorf("got %+v, want it disabled", p.Steps)
		}
	}
}

func TestReleaseRestoresOriginalValues(t *testing.T) {
	guarded := javaInstance("10.0.0.1", "blue")
	guarded.Weight, guarded.Enabled = 100, false
	guarded.Metadata[KeyGuard] = "2.5/true"
	broken := javaInstance("10.0.0.3", "blue")
	broken.Metadata[KeyGuard] = "?"
	got := Release([]Instance{guarded, javaInstance("10.0.0.2", "green"), broken})
	want := []Edit{
		{IP: "10.0.0.1", Port: 20880, Cluster: "DEFAULT", Weight: 2.5, Enabled: true},
		{IP: "10.0.0.3", Port: 20880, Cluster: "DEFAULT", Weight: 1, Enabled: true},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestOneEditPerInstanceAndChange(t *testing.T) {
	list := append([]Instance{javaInstance("10.0.0.3", "blue")}, blueAndGreenInstances...)
	runWithFakeClock(t, list, bothColorsServing(), func(b *testGuard) {
		b.advanceClock(jitter + time.Second)
		b.wantEdits("at the start", "10.0.0.1:20880 true 100", "10.0.0.3:20880 true 100")
		b.wantBlockers("at the start")
		b.publish(blueDrained())
		b.advanceClock(2 * jitter)
		b.wantEdits("drained", "10.0.0.1:20880 false 1", "10.0.0.3:20880 false 1")
		b.wantBlockers("drained")
		b.publish(blueDrained())
		b.advanceClock(time.Hour)
		b.wantEdits("a change that changes nothing")
		b.publish(bothColorsServing())
		b.advanceClock(2 * jitter)
		b.wantEdits("back", "10.0.0.1:20880 true 100", "10.0.0.3:20880 true 100")
	})
}

func TestNoEditsBeforeRulesAreRead(t *testing.T) {
	runWithFakeClock(t, blueAndGreenInstances, nil, func(b *testGuard) {
		b.advanceClock(time.Hour)
		b.wantEdits("without rules")
		b.publish(blueDrained()) // pushed, but the source cannot be read yet
		b.source.SetError(nil)
		b.advanceClock(time.Minute)
		b.wantEdits("with rules", "10.0.0.1:20880 false 1")
	})
}

func TestNewInstanceOfDrainedColor(t *testing.T) {
	runWithFakeClock(t, blueAndGreenInstances, blueDrained(), func(b *testGuard) {
		b.advanceClock(2 * jitter)
		b.wantEdits("at the start", "10.0.0.1:20880 false 1")
		late := javaInstance("10.0.0.9", "blue")
		b.fake.set(func(f *fakeRegistry) { f.registeredInstances[late.Address()] = late })
		b.advanceClock(time.Second)
		b.wantEdits("a second after it has come", "10.0.0.9:20880 false 1")
		b.fake.set(func(f *fakeRegistry) { delete(f.registeredInstances, late.Address()); delete(f.edits, late.Address()) })
		b.advanceClock(time.Minute)
		b.fake.set(func(f *fakeRegistry) { f.registeredInstances[late.Address()] = late })
		b.advanceClock(time.Second)
		b.wantEdits("when it is back", "10.0.0.9:20880 false 1")
	})
}

func TestNeverDisablesTheLastColor(t *testing.T) {
	runWithFakeClock(t, blueAndGreenInstances[:1], bothColorsServing(), func(b *testGuard) {
		b.advanceClock(2 * jitter)
		b.takeEdits()
		b.publish(blueDrained())
		b.advanceClock(time.Minute)
		b.wantEdits("alone")
		b.wantBlockers("alone", "guard: held 10.0.0.1:20880")
		b.fake.set(func(f *fakeRegistry) {
			f.registeredInstances[blueAndGreenInstances[1].Address()] = blueAndGreenInstances[1]
		})
		b.advanceClock(2 * time.Second)
		b.wantEdits("once green lives", "10.0.0.1:20880 false 1")
		b.advanceClock(2 * time.Second)
		b.wantBlockers("once green lives")
	})
}

func TestExternalChanges(t *testing.T) {
	at := blueAndGreenInstances[0].Address()
	runWithFakeClock(t, blueAndGreenInstances, bothColorsServing(), func(b *testGuard) {
		b.advanceClock(2 * jitter)
		b.takeEdits()
		change := func(f func(*Edit)) {
			b.fake.set(func(k *fakeRegistry) { e := k.edits[at]; f(&e); k.edits[at] = e })
		}
		change(func(e *Edit) { e.Weight = 7 })
		b.advanceClock(time.Minute)
		b.wantEdits("a weight is repaired", at+" true 100")
		change(func(e *Edit) { e.Enabled = false })
		b.advanceClock(time.Minute)
		b.wantEdits("who was taken out stays out")
		b.wantBlockers("taken out", "guard: disabled by another client: "+at)
		b.publish(channelWithShares(1, 4, sdk.Full, sdk.Full))
		b.advanceClock(time.Minute)
		b.wantEdits("also when rules change", at+" false 25")
		change(func(e *Edit) { e.Enabled = true })
		b.advanceClock(time.Minute)
		b.wantEdits("back by whoever took it out")
		b.wantBlockers("back")
	})
}

// If another client edits an instance repeatedly, the guard repairs it only once.
func TestRepeatedExternalEditIsRepairedOnlyOnce(t *testing.T) {
	at := blueAndGreenInstances[0].Address()
	runWithFakeClock(t, blueAndGreenInstances, bothColorsServing(), func(b *testGuard) {
		b.advanceClock(2 * jitter)
		b.takeEdits()
		for range 20 {
			b.fake.set(func(f *fakeRegistry) { e := f.edits[at]; e.Weight = 7; f.edits[at] = e })
			b.advanceClock(time.Second)
		}
		b.advanceClock(time.Minute)
		if got := b.takeEdits(); len(got) != 1 {
			t.Errorf("%d edits, want 1: %q", len(got), got)
		}
		b.wantBlockers("overridden", "guard: overridden "+at)
	})
}

func TestReadAndWriteErrors(t *testing.T) {
	runWithFakeClock(t, blueAndGreenInstances, bothColorsServing(), func(b *testGuard) {
		b.advanceClock(2 * jitter)
		b.takeEdits()
		b.fake.set(func(f *fakeRegistry) { f.err = errors.New("down") })
		b.publish(blueDrained())
		b.advanceClock(time.Minute)
		b.wantBlockers("down", "guard: registry unread")
		b.fake.set(func(f *fakeRegistry) { f.err = nil })
		b.advanceClock(3 * time.Second)
		b.wantEdits("up again", "10.0.0.1:20880 false 1")
		b.wantBlockers("up again")
	})
}

func TestMissingOrUncoloredInstancesAreBlockers(t *testing.T) {
	runWithFakeClock(t, []Instance{blueAndGreenInstances[1], javaInstance("10.0.0.3", "")}, bothColorsServing(), func(b *testGuard) {
		b.advanceClock(2 * jitter)
		b.wantBlockers("", "guard: no blue instance", "guard: no colour 10.0.0.3:20880")
		b.wantEdits("nobody's instance is left alone")
	})
}

// After an instance has left, the guard keeps no state about its address, and logs the problems of
// the next instance there.
func TestForgetsInstancesThatHaveLeft(t *testing.T) {
	for _, c := range []struct {
		name string
		is   Instance
		text string
	}{
		{"held from the start", javaInstance("10.0.0.1", "blue"), "an external instance stays enabled"},
		{"without a colour", javaInstance("10.0.0.3", ""), "an instance has no colour"},
	} {
		t.Run(c.name, func(t *testing.T) {
			runWithFakeClock(t, []Instance{c.is}, blueDrained(), func(b *testGuard) {
				b.advanceClock(time.Minute)
				b.wantLogCount("at the start", c.text, 1)
				b.fake.set(func(f *fakeRegistry) { delete(f.registeredInstances, c.is.Address()) })
				b.advanceClock(time.Minute)
				if g := b.guard; len(g.edits)+len(g.deferredDisables)+len(g.warnedAddresses) > 0 {
					t.Errorf("kept targets %v, held %v, warned %v; want none", g.edits, g.deferredDisables, g.warnedAddresses)
				}
				b.fake.set(func(f *fakeRegistry) { f.registeredInstances[c.is.Address()] = c.is })
				b.advanceClock(time.Minute)
				b.wantLogCount("the next instance at the address", c.text, 1)
			})
		})
	}
}

func TestShutdownLeavesInstancesUnchanged(t *testing.T) {
	runWithFakeClock(t, blueAndGreenInstances, blueDrained(), func(b *testGuard) {
		b.advanceClock(2 * jitter)
		b.takeEdits()
		if err := b.guard.Shutdown(context.Background()); err != nil {
			t.Fatal(err)
		}
		b.publish(bothColorsServing())
		b.advanceClock(time.Hour)
		b.wantEdits("after the shutdown")
	})
}
