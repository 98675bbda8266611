package main

import (
	"bytes"
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/store"
)

// A command that takes longer than a second prints its activity, at increasing intervals.
func TestPulse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		p := startPulse(&out, "asking Nacos")
		<-time.After(6 * time.Second)
		p.event(store.Waiting{Channel: "c", What: "converged", Revision: 7, Holds: make([]store.Hold, 3)})
		<-time.After(100 * time.Second)
		p.event(store.Settling{Channel: "c", What: "quiet", For: 10 * time.Second})
		<-time.After(2 * time.Second)
		p.release(run.Change{Status: run.Failed})
		<-time.After(2 * time.Second)
		p.stop()
		p.stop()
		<-time.After(time.Minute)
		want := `… asking Nacos (1s)
… asking Nacos (5s)
… waiting for converged at revision 7, 3 hold it (1s)
… waiting for converged at revision 7, 3 hold it (5s)
… waiting for converged at revision 7, 3 hold it (15s)
… waiting for converged at revision 7, 3 hold it (30s)
… waiting for converged at revision 7, 3 hold it (1m0s)
… waiting for converged at revision 7, 3 hold it (1m30s)
… quiet (1s of 10s)
… the release is failed; an operator must act, see bluegreen status (1s)
`
		if got := out.String(); got != want {
			t.Errorf("got\n%swant\n%s", got, want)
		}
		var none *pulse
		none.at("nothing", 0)
		none.label("nothing")
		none.stop()
	})
}

// While a command waits for Nacos, it prints the address.
func TestSlowConnect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out, errs bytes.Buffer
		connect := func(context.Context, Target) (*Connection, error) {
			<-time.After(3 * time.Second)
			return &Connection{Backend: store.NewMemory()}, nil
		}
		if code := Run(t.Context(), Streams{Out: &out, Err: &errs, Connect: connect}, []string{"channel", "list"}); code != exitOK {
			t.Errorf("exit %d", code)
		}
		if got := errs.String(); !strings.HasPrefix(got, "… asking Nacos at ") || strings.Count(got, "\n") != 1 {
			t.Errorf("got %q", got)
		}
	})
}
