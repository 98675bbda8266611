package guard

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	interfaceRecord = "providers:shop.Order::"
	ownColorRule    = "bg.color = blue => bg.color = blue & bg.service = "
)

// fakeRules has the rule of the application cart.
type fakeRules struct {
	mu   sync.Mutex
	text string
	err  error
}

func (f *fakeRules) Load(context.Context, string) (string, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.text, f.err
}

func (f *fakeRules) Publish(_ context.Context, dataID, content, _ string) error {
	if dataID != "cart.condition-router" {
		return errors.New("no such application")
	}
	f.set(content, nil)
	return nil
}

func (f *fakeRules) Remove(ctx context.Context, dataID, old string) error {
	return f.Publish(ctx, dataID, "", old)
}

func (f *fakeRules) set(text string, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.text, f.err = text, err
}

func (f *fakeRules) want(t *testing.T, when, part string) {
	t.Helper()
	if got, _ := f.Load(t.Context(), ""); !strings.Contains(got, part) || part == "" && got != "" {
		t.Errorf("%s: got the rule %q, want %q", when, got, part)
	}
}

func dubboInstance(ip, service, color string) Instance {
	i := javaInstance(ip, color)
	i.Metadata["application"], i.Metadata["bg.service"], i.Metadata["bg.color"] = "cart", service, color
	return i
}

func idleChannel() *sdk.Channel {
	ch := bothColorsServing()
	ch.State = sdk.Idle
	return ch
}

func runWithDubbo(t *testing.T, test func(*testGuard, *fakeRules)) {
	list := []Instance{dubboInstance("10.0.0.1", "order", "blue"), dubboInstance("10.0.0.2", "order", "green")}
	runWithFakeClock(t, list, idleChannel(), func(b *testGuard) {
		rules := &fakeRules{}
		b.restart(Config{Records: []string{interfaceRecord}, DubboRules: rules})
		test(b, rules)
	})
}

func TestRuleForCallsExistsDuringARelease(t *testing.T) {
	runWithDubbo(t, func(b *testGuard, rules *fakeRules) {
		for _, services := range [][]string{{"order"}, {"order", "stock"}} {
			rules.want(b.t, "between releases", "")
			ch := bothColorsServing()
			ch.Services = services
			b.publish(ch)
			for range 1000 {
				b.advanceClock(10 * time.Millisecond)
				if c, _ := new(b.client.State()).Of("checkout"); c.Converged == ch.Revision {
					rules.want(b.t, "when the guard has converged", ownColorRule+strings.Join(services, ",")+`"`)
				}
			}
			b.wantBlockers("in a release")
			rules.set("", nil)
			b.advanceClock(ruleCheckInterval + time.Second)
			rules.want(b.t, "after its loss", ownColorRule)
			b.publish(idleChannel())
			b.advanceClock(2 * jitter)
		}
	})
}

func TestRuleForCallsBlocksOnlyTheWayForward(t *testing.T) {
	for blocker, set := range map[string]func(*fakeRules){
		"has conditions of a user":                               func(r *fakeRules) { r.set("conditions: ['=> zone = a']", nil) },
		"cannot be written; the log of the guard has the reason": func(r *fakeRules) { r.set("", errors.New("denied")) },
	} {
		runWithDubbo(t, func(b *testGuard, rules *fakeRules) {
			set(rules)
			b.advanceClock(time.Minute)
			b.wantBlockers("between releases")
			report := fmt.Sprintf("%s", b.client.State().Sections)
			if got, want := strings.Contains(report, "cart.condition-router"), strings.Contains(blocker, "user"); got != want {
				b.t.Errorf("got the report %s, want the rule in it: %t", report, want)
			}
			b.publish(bothColorsServing())
			b.advanceClock(time.Minute)
			b.wantBlockers("in a release", "guard: the routing rule cart.condition-router "+blocker)
			back := bothColorsServing()
			back.Release.Back = true
			b.publish(back)
			b.advanceClock(time.Minute)
			b.wantBlockers("in a rollback")
		})
	}
}

func TestFoundRecordMayHaveInstancesOfOtherServices(t *testing.T) {
	list := []Instance{dubboInstance("10.0.0.1", "order", "blue"), dubboInstance("10.0.0.2", "order", "green"), dubboInstance("10.0.0.3", "search", "blue")}
	runWithFakeClock(t, list, nil, func(b *testGuard) {
		b.restart(Config{FindRecords: func() []string { return []string{interfaceRecord} }})
		b.source.SetError(nil)
		b.publish(blueDrained())
		b.advanceClock(2 * time.Minute)
		b.wantEdits("blue is drained", "10.0.0.1:20880 false 1")
	})
}

func TestReportNamesADubboThatIgnoresItsRule(t *testing.T) {
	for version, want := range map[string]bool{"2.7.23": true, "3.2.0": false} {
		list := []Instance{dubboInstance("10.0.0.1", "order", "blue"), dubboInstance("10.0.0.2", "order", "green")}
		for _, i := range list {
			i.Metadata["release"] = version
		}
		runWithFakeClock(t, list, idleChannel(), func(b *testGuard) {
			b.restart(Config{Records: []string{interfaceRecord}, DubboRules: &fakeRules{}})
			b.advanceClock(time.Minute)
			if report := fmt.Sprintf("%s", b.client.State().Sections); strings.Contains(report, `"oldDubbo":"`+version) != want {
				b.t.Errorf("got the report %s, want %s in it: %t", report, version, want)
			}
		})
	}
}
