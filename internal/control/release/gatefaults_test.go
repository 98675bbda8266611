package release

import (
	"context"
	"errors"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/gates"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// runUntilStatus runs a release until it is over or reaches the status.
func runUntilStatus(t *testing.T, w *testCluster, text string, at record.Status, opts ...Option) (*record.Record, []record.Change) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 12*time.Hour)
	defer cancel()
	var seen []record.Change
	begun := int64(0) // the last revision that was logged before this call
	if rec, err := w.newRunner().Get(t.Context(), "checkout"); err == nil {
		begun = rec.Revision
	}
	r := w.newRunner(append(opts, WithGateObserver(func(s gates.GateResult) { t.Log(s) }), WithObserver(func(c record.Change) {
		seen = append(seen, c)
		if c.Status == at && c.Revision > begun {
			cancel()
		}
	}))...)
	if _, err := r.Begin(t.Context(), text); err != nil && !errors.Is(err, record.ErrRuns) {
		t.Fatal(err)
	}
	if rec, err := r.Run(ctx, "checkout"); err != nil && !errors.Is(err, context.Canceled) {
		t.Fatalf("%v: %+v", err, rec)
	}
	rec, err := r.Get(t.Context(), "checkout")
	if err != nil {
		t.Fatal(err)
	}
	return rec, seen
}

func repeatVerdict(v verdict.Verdict, n int) (all []verdict.Verdict) {
	for range n {
		all = append(all, v)
	}
	return all
}

// The runner waits for a gate that does not respond or has no data. After that time, the policy in
// the plan decides.
func TestPolicyDecidesWhenGateHasNoAnswer(t *testing.T) {
	for name, tt := range map[string]struct {
		policy  string
		answers []verdict.Verdict
		want    record.Status
	}{
		"back in time":                     {"patience: 2m", repeatVerdict(verdict.NoAnswer, 11), record.Completed},
		"away for too long":                {"patience: 2m", repeatVerdict(verdict.NoAnswer, 100), record.Aborted},
		"away for too long, and no matter": {"patience: 2m, noAnswer: pass", repeatVerdict(verdict.NoAnswer, 100), record.Completed},
		"no data":                          {"patience: 2m", repeatVerdict(verdict.NoData, 100), record.Aborted},
		"no data, and no matter":           {"patience: 2m, noData: pass", repeatVerdict(verdict.NoData, 100), record.Completed},
		"no data is not no answer":         {"patience: 2m, noAnswer: pass", repeatVerdict(verdict.NoData, 100), record.Aborted},
		"by default for a minute":          {"bear: 0", repeatVerdict(verdict.NoAnswer, 6), record.Completed},
	} {
		withCluster(t, func(t *testing.T, w *testCluster) {
			a := &scriptedChecker{verdictsByGate: map[string][]verdict.Verdict{"errors": tt.answers}}
			rec, seen := runUntilStatus(t, w, shopPlan+"gates: [{name: errors, command: none, "+tt.policy+"}]\n", tt.want, withChecker(a))
			if rec.State.Status != tt.want {
				t.Errorf("%s: ended as %+v, want %s", name, rec.State, tt.want)
			}
			if tt.want == record.Aborted && !strings.Contains(seen[len(seen)-2].Why.String(), "for too long") {
				t.Errorf("%s: %v", name, seen)
			}
		})
	}
}

// slowChecker never answers the gate "errors" before its timeout.
type slowChecker struct{}

func (slowChecker) Check(ctx context.Context, g *plan.Gate, _ verdict.Subject) verdict.Answer {
	if g.Name == "errors" {
		<-ctx.Done()
		return verdict.Answer{Verdict: verdict.NoAnswer, Text: message.OfError(ctx.Err())}
	}
	return verdict.Answer{}
}

// A gate that hangs delays a release no longer than its limits, and does not delay an abort.
func TestSlowGateDoesNotDelayAbort(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		said := make(chan error, 1)
		r := w.newRunner(withChecker(slowChecker{}), WithObserver(func(c record.Change) {
			if c.Status == record.Holding {
				go func() {
					<-time.After(time.Second)
					_, err := w.newRunner().Submit(t.Context(), "checkout", record.Abort, "no")
					said <- err
				}()
			}
		}))
		text := shopPlan + "gates: [{name: errors, command: none, timeout: 1h, patience: 9h}]\n"
		if _, err := r.Begin(t.Context(), text); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go func() {
			<-time.After(30 * time.Minute)
			cancel()
		}()
		if _, err := r.Run(ctx, "checkout"); err != nil && !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
		if err := <-said; err != nil {
			t.Error(err)
		}
		w.checkAborted(0)
	})
}

// generateTraffic makes a process start requests.
func (w *testCluster) generateTraffic(who string, perSecond int, done <-chan struct{}) {
	w.runEverySecond(who, done, func(client *sdk.Client) {
		count := client.Activity().Counter("checkout")
		for range perSecond {
			count.Begin(sdk.Green)
			count.End(sdk.Green)
		}
	})
}

// runEverySecond calls f each second with the client that the process has at that time.
func (w *testCluster) runEverySecond(who string, done <-chan struct{}, f func(*sdk.Client)) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case <-done:
			return
		case <-tick.C:
		}
		w.mu.Lock()
		client := w.clients[who]
		w.mu.Unlock()
		f(client)
	}
}

// A headroom gate stops a step before it begins, until an operator overrides the gate. The traffic
// does not move.
func TestHeadroomGateBlocksStepUntilOverridden(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		done := make(chan struct{})
		defer close(done)
		go w.generateTraffic("order/green", 100, done)
		text := shopPlan + "gates: [{name: headroom, headroom: {capacity: {order: 40}}}]\n"
		rec, seen := runUntilStatus(t, w, text, record.Failed)
		if why := seen[len(seen)-1].Why; rec.State.Status != record.Failed || !strings.Contains(why.String(), "gate headroom has failed") || !strings.Contains(why.String(), "the limit is 40.0/s") {
			t.Fatalf("ended as %+v: %s", rec.State, why)
		}
		if got := w.formatPublishedStates(); got != "active 1:1 full:full" {
			t.Errorf("published\n%s", got)
		}
		r := w.newRunner()
		if _, err := r.Override(t.Context(), "checkout", "headroom", " "); !errors.Is(err, ErrNoReason) {
			t.Errorf("without a reason: %v", err)
		}
		if _, err := r.Override(t.Context(), "checkout", "errors", "x"); !errors.Is(err, record.ErrIllegal) || !strings.Contains(err.Error(), `["headroom"]`) {
			t.Errorf("a gate that is not there: %v", err)
		}
		rec, err := r.Override(t.Context(), "checkout", "headroom", "it is night")
		if err != nil {
			t.Fatal(err)
		}
		if o := rec.Overrides; len(o) != 1 || o[0].String() != "gate headroom is overridden by ann: it is night" || rec.Log[len(rec.Log)-1].Why.String() != "gate headroom: it is night" {
			t.Errorf("recorded %+v", rec)
		}
		if _, err := r.Submit(t.Context(), "checkout", record.Retry, ""); err != nil {
			t.Fatal(err)
		}
		// The next step has the gate again, because an override is valid for one step.
		rec, _ = runUntilStatus(t, w, text, record.Failed)
		if rec.State.Status != record.Failed || len(rec.Overrides) != 0 || !strings.HasSuffix(w.formatPublishedStates(), "active 1:3 full:full") {
			t.Errorf("then %+v, %+v, published\n%s", rec.State, rec.Overrides, w.formatPublishedStates())
		}
		// Nothing has been deployed, so the release can be given up without more traffic on green.
		if _, err := r.Submit(t.Context(), "checkout", record.GiveUp, ""); err != nil {
			t.Fatal(err)
		}
		if rec, _ = runUntilStatus(t, w, text, record.GivenUp); rec.State.Status != record.GivenUp || strings.Contains(w.formatPublishedStates(), "0:") {
			t.Errorf("ended as %+v, published\n%s", rec.State, w.formatPublishedStates())
		}
	})
}

// simulateEntryTraffic simulates a process where requests enter. It assigns a colour to each request, by the share
// in the rules or by another one.
func (w *testCluster) simulateEntryTraffic(who string, perSecond int, share func(*sdk.Channel) sdk.PerColor[int], done <-chan struct{}) {
	random := rand.New(rand.NewPCG(1, 2))
	w.runEverySecond(who, done, func(client *sdk.Client) {
		ch := client.Rules().Channel("checkout")
		if ch == nil || !ch.IsActive() {
			return
		}
		count, s := client.Activity().Counter("checkout"), share(ch)
		for range perSecond {
			color := sdk.Blue
			if random.IntN(s.Blue+s.Green) >= s.Blue {
				color = sdk.Green
			}
			count.Begin(color)
			count.Drew(color)
			count.End(color)
		}
	})
}

// A step is complete when the measured split of requests matches the share. If it does not match,
// the release is aborted once the new code has traffic.
func TestSplitGateChecksMeasuredTraffic(t *testing.T) {
	for name, tt := range map[string]struct {
		share func(*sdk.Channel) sdk.PerColor[int]
		want  record.Status
	}{
		"as published":              {func(ch *sdk.Channel) sdk.PerColor[int] { return ch.Share }, record.Completed},
		"as it was when all had it": {func(*sdk.Channel) sdk.PerColor[int] { return sdk.Both(1) }, record.Failed},
		"as published, but for the ramp": {func(ch *sdk.Channel) sdk.PerColor[int] {
			if ch.Share.Blue == 1 && ch.Share.Green == 99 {
				return sdk.Both(1)
			}
			return ch.Share
		}, record.Aborted},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				done := make(chan struct{})
				defer close(done)
				go w.simulateEntryTraffic("order/green", 100, tt.share, done)
				rec, seen := runUntilStatus(t, w, shopPlan+"gates: [{name: headroom, headroom: {off: true}}]\n", tt.want)
				if rec.State.Status != tt.want {
					t.Fatalf("ended as %+v: %v", rec.State, seen)
				}
				if tt.want == record.Aborted {
					if bad := seen[len(seen)-2]; !strings.Contains(bad.Why.String(), "gate split has failed: incoming requests: ") {
						t.Errorf("got %v", bad)
					}
					w.checkAborted(0)
				}
			})
		})
	}
}

// Error logs of processes with the new code abort a release.
func TestErrorLogsAbortRelease(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		done := make(chan struct{})
		defer close(done)
		go w.runEverySecond("payment/blue", done, func(client *sdk.Client) {
			if client.Identity().Version == "v2" {
				client.Activity().Counter("checkout").LoggedError(sdk.Blue)
			}
		})
		w.countsErrorLogs = true
		_, seen := runUntilStatus(t, w, strings.Replace(shopPlan, "hold: 1m", "hold: 3m", 1)+"gates: [{name: logs, errorLogs: {max: 3}}]\n", record.Aborted)
		if bad := seen[len(seen)-2]; bad.Input != record.GateBad || !strings.Contains(bad.Why.String(), "errors per minute logged for blue") {
			t.Errorf("got %v", seen)
		}
		w.checkAborted(0)
	})
}

// New processes get traffic only after they are warm. If they do not become warm, the step fails
// before any traffic moves, and an operator decides.
func TestWarmUpGateDelaysTraffic(t *testing.T) {
	for outageLimit, want := range map[string]record.Status{"5m": record.Completed, "20s": record.Failed} {
		withCluster(t, func(t *testing.T, w *testCluster) {
			rec, _ := runUntilStatus(t, w, shopPlan+"gates: [{name: warm, warmUp: {uptime: 2m}, patience: "+outageLimit+"}]\n", want)
			if rec.State.Status != want {
				t.Errorf("%s: ended as %+v", outageLimit, rec.State)
			}
			if want == record.Failed && (rec.Step().String() != "open blue" || !strings.HasSuffix(w.formatPublishedStates(), "out:full")) {
				t.Errorf("%s: at %s, published\n%s", outageLimit, rec.Step(), w.formatPublishedStates())
			}
		})
	}
}

// If a gate fails while both colours run the old code, the release does not move all traffic to one
// of them.
func TestGateFailsWhileDraining(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a := &scriptedChecker{verdictsByGate: map[string][]verdict.Verdict{"errors": {verdict.Fails}}}
		rec, _ := runUntilStatus(t, w, shopPlan+"gates: [{name: errors, command: none, in: [draining]}]\n", record.Failed, withChecker(a))
		if rec.State.Status != record.Failed || !strings.HasSuffix(w.formatPublishedStates(), "active 1:3 full:full") {
			t.Errorf("ended as %+v, published\n%s", rec.State, w.formatPublishedStates())
		}
	})
}

// If the new code has no headroom for the next step, the step does not begin. The new code keeps
// its present traffic, because it is healthy.
func TestHeadroomGateStopsRampWithoutAbort(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		done := make(chan struct{})
		defer close(done)
		go w.generateTraffic("order/green", 100, done)
		rec, seen := runUntilStatus(t, w, shopPlan+"gates: [{name: headroom, headroom: {capacity: {order/blue: 40}}}]\n", record.Failed)
		if rec.State.Status != record.Failed || rec.Step().String() != "share blue=1 green=0" || !strings.HasSuffix(w.formatPublishedStates(), "active 1:1 consuming:full") {
			t.Errorf("ended as %+v: %v, published\n%s", rec.State, seen[len(seen)-1], w.formatPublishedStates())
		}
	})
}
