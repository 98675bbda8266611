package sim

import (
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// TestDrainWaitsForPacketsInTransit covers a packet that is in the network during the drain checks, so that no process
// counts it. Without the settle time, the second drain check comes too early.
func TestDrainWaitsForPacketsInTransit(t *testing.T) {
	for _, settle := range []time.Duration{80 * tick, 0} {
		script := func(w *simulation) {
			x := w.findProcesses("X-1.")[0].client.Activity().Counter(channelName)
			sent := false
			s := w.store.With(store.WithSettle(settle), store.WithObserver(func(e store.Event) {
				if e, ok := e.(store.Passed); !ok || e.What.String() != "blue silent" || sent {
					return
				}
				sent = true
				time.AfterFunc(60*tick, func() { // the packet arrives
					if w.checker.currentStage(sdk.Blue) == sdk.Out {
						w.checker.addViolation("I1", "blue has left before the packet arrives")
					}
					x.Begin(sdk.Blue)
					time.AfterFunc(100*tick, func() { x.End(sdk.Blue) })
				})
			}))
			_, err := s.Close(w.ctx, channelName, sdk.Blue)
			w.must(err)
		}
		c := withoutRandomRequests(withoutRandomDelays(bothFullConfig(1, script)))
		got := len(run(t, c).violationsOfRule("I1")) > 0
		if want := settle == 0; got != want {
			t.Errorf("settle time %s: blue left too early is %t, want %t", settle, got, want)
		}
	}
}

// TestCertificateWaitsForCallerLists checks that a certificate waits until no list contains the colour any more.
func TestCertificateWaitsForCallerLists(t *testing.T) {
	checkOnlyMutantViolates(t, "I3", mutant{viewCheck: true}, func(seed uint64) config {
		c := withoutRandomRequests(withoutRandomDelays(bothFullConfig(seed, func(w *simulation) {
			gateway := w.findProcesses("gateway-1.")[0]
			s := w.store.With(store.WithObserver(func(e store.Event) {
				if _, ok := e.(store.Certified); !ok {
					return
				}
				if slices.ContainsFunc(gateway.subs["A"].list.All(), func(i instance) bool { return i.color == sdk.Blue }) {
					w.checker.addViolation("I3", "blue is certified while a gateway still lists it")
				}
			}))
			_, err := s.Close(w.ctx, channelName, sdk.Blue)
			w.must(err)
		})))
		c.viewDelay = map[string]time.Duration{"gateway-1>A": 900 * tick}
		return c
	})
}

// TestQuietTimeForCallersThatDoNotReport covers a caller without the SDK. It may call a drained
// colour until its list is updated. Its other requests show that it exists, so control waits for
// the quiet time.
func TestQuietTimeForCallersThatDoNotReport(t *testing.T) {
	checkOnlyMutantViolates(t, "I3", mutant{plainCallerDetection: true}, lateCallerConfig(""))
}

// TestQuietTimeForCallersThatForwardDecisions covers the same caller if its requests have decisions.
func TestQuietTimeForCallersThatForwardDecisions(t *testing.T) {
	checkOnlyMutantViolates(t, "I3", mutant{forwardingCallerDetection: true}, lateCallerConfig("#7~"+channelName+":g:2"))
}

// lateCallerConfig returns configs with a caller without the SDK that sends the text, and that calls blue
// once after it was disabled.
func lateCallerConfig(text string) func(seed uint64) config {
	return func(seed uint64) config {
		c := withoutRandomRequests(withoutRandomDelays(measuredQuietTimeConfig(func(w *simulation) {
			w.sleepTicks(700) // until the caller has its first list
			caller := w.findProcesses("caller")[0]
			list := caller.subs["A"].list.All()
			call := func(color sdk.Color) {
				i := slices.IndexFunc(list, func(i instance) bool { return i.color == color })
				if color == sdk.Green || slices.Contains(caller.subs["A"].list.All(), list[i]) {
					w.inFlightCalls.Go(func() {
						_ = caller.send(w.newRequest("plain", callNode("", callNode("A"))), callNode("A"), list[i].process, text)
					})
				}
			}
			done := make(chan struct{})
			w.background.Go(func() {
				for {
					select {
					case <-done:
						return
					case <-time.After(20 * tick):
						call(sdk.Green)
					}
				}
			})
			w.store = w.store.With(store.WithObserver(func(e store.Event) {
				if e, ok := e.(store.Published); ok && e.Step == "close blue: out" {
					time.AfterFunc(300*tick, func() { call(sdk.Blue) })
				}
			}))
			w.closeAfterActivation()
			w.sleepTicks(300)
			close(done)
		})(seed)))
		c.viewDelay = map[string]time.Duration{"caller-1>A": 600 * tick}
		return c
	}
}
