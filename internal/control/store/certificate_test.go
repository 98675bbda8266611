package store

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/store/certificate"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// A start of work on a drained colour revokes its certificate permanently.
func TestNewWorkRevokesCertificate(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		if _, err := w.store.Close(w.ctx, "checkout", sdk.Blue); err != nil {
			t.Fatal(err)
		}
		watched := make(chan error)
		go func() { watched <- w.store.Watch(w.ctx, "checkout", sdk.Blue) }()
		<-time.After(time.Minute)
		for boot, c := range w.Clients {
			if id := c.Identity(); id.Service == "payment" && id.Color == sdk.Blue {
				w.requestCounter(boot).Begin(sdk.Blue)
				w.requestCounter(boot).End(sdk.Blue)
			}
		}
		if err := <-watched; !errors.Is(err, ErrRevoked) || !strings.Contains(err.Error(), "payment/blue") {
			t.Errorf("got %v, want a revocation that names payment/blue", err)
		}
		if !w.hasEvent("ALARM", "payment/blue") {
			t.Errorf("no alarm:\n%s", w.eventLog())
		}
		st, err := w.store.Status(w.ctx, "checkout")
		if err != nil || len(st.Certificates) != 1 || st.Certificates[0].Revoked == nil || st.Certificates[0].Drained {
			t.Errorf("got status %+v, %v, want a revoked certificate", st, err)
		}
		found, err := w.store.Lint(w.ctx)
		if err != nil || !strings.Contains(fmt.Sprint(found), "has started new work") {
			t.Errorf("lint: %v, %v", found, err)
		}
		// A new measurement certifies the colour again.
		if cert, err := w.store.Certify(w.ctx, "checkout", sdk.Blue); err != nil || !cert.Drained {
			t.Errorf("got %+v, %v", cert, err)
		}
		if cert, err := w.store.Certificate(w.ctx, "checkout", sdk.Blue); err != nil || cert == nil {
			t.Errorf("got %+v, %v", cert, err)
		}
		if _, err := w.store.Open(w.ctx, "checkout", sdk.Blue); err != nil {
			t.Fatal(err)
		}
		if cert, err := w.store.Certificate(w.ctx, "checkout", sdk.Blue); err != nil || cert != nil {
			t.Errorf("got %+v, %v for a colour that is in", cert, err)
		}
	})
}

func TestRepairRepublishesDamagedDocument(t *testing.T) {
	tests := []struct {
		name  string
		spoil func(w *testCluster)
	}{
		{"document deleted", func(w *testCluster) { w.memory.Put(sdk.ChannelDataID("checkout"), "") }},
		{"document broken", func(w *testCluster) { w.memory.Put(sdk.ChannelDataID("checkout"), "share: [") }},
		{"edited at the console", func(w *testCluster) {
			w.memory.Put(sdk.ChannelDataID("checkout"), strings.Replace(w.doc().Text, "green: 9", "green: 8", 1))
		}},
		{"restored with index and history", func(w *testCluster) {
			entries, _ := w.store.History(w.ctx, "checkout")
			w.memory.Put(sdk.ChannelDataID("checkout"), entries[1].Document)
			w.memory.Put(catalog.History+"checkout", "")
			w.memory.Put(catalog.Index, "apiVersion: bluegreen/v1\nrevision: 3\nchannels: {checkout: 2}\nowners: {order: checkout, payment: checkout}\n")
		}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				w.startRelease()
				if _, err := w.store.Share(w.ctx, "checkout", share(1, 9)); err != nil {
					t.Fatal(err)
				}
				before := w.doc().Revision
				tt.spoil(w)
				<-time.After(10 * time.Second)
				doc, err := w.store.Repair(w.ctx, "checkout")
				if err != nil {
					t.Fatal(err)
				}
				if doc.Revision <= before {
					t.Errorf("got revision %d, want more than %d", doc.Revision, before)
				}
				if _, err := w.store.WaitConverged(w.ctx, "checkout", time.Minute); err != nil {
					t.Errorf("after the repair: %v", err)
				}
			})
		})
	}
}

func TestRevocationReasonsNameProcessesWithNewWork(t *testing.T) {
	ch := channel(share(0, 1), stages(sdk.Out, sdk.Full))
	cert := &Certificate{Channel: "checkout", Color: sdk.Blue, Roster: []Evidence{{Boot: "a", Starts: 5}}}
	count := func(boot string, color sdk.Color, starts, inFlight int64) sdk.Report {
		return report(boot, "order", color, 1, sdk.ChannelReport{
			Starts: sdk.PerColor[int64]{Blue: starts}, InFlight: sdk.PerColor[int64]{Blue: inFlight},
		})
	}
	works := func(w sdk.Work) sdk.Report {
		r := count("a", sdk.Blue, 5, 0)
		w.Kind, w.Name = sdk.KindMQ, "stock"
		r.Channels[0].Work = []sdk.Work{w}
		return r
	}
	unnamed := count("a", sdk.Blue, 0, 0)
	unnamed.Channels = nil
	tests := []struct {
		name string
		rep  sdk.Report
		want fleet.BlockerKind // "": the certificate remains valid
	}{
		{"as it was", count("a", sdk.Blue, 5, 0), ""},
		{"one start", count("a", sdk.Blue, 6, 0), certificate.KindStarted},
		{"in flight", count("a", sdk.Blue, 5, 1), fleet.KindBusy},
		{"restarted and silent", count("b", sdk.Blue, 0, 0), ""},
		{"restarted and not silent", count("b", sdk.Blue, 1, 0), certificate.KindStarted},
		{"the other colour", count("g", sdk.Green, 9, 9), ""},
		{"does not name the channel", unnamed, ""},
		{"groups that are left", works(sdk.Work{Drained: true}), ""},
		{"a group that is joined again", works(sdk.Work{}), certificate.KindUndrained},
		{"a message that runs", works(sdk.Work{Drained: true, Running: 1}), certificate.KindUndrained},
		{"a message that was begun", works(sdk.Work{Drained: true, Starts: 1}), certificate.KindStarted},
	}
	for _, tt := range tests {
		var got fleet.BlockerKind
		if why := revocationReasons(cert, ch, []sdk.Report{tt.rep}); len(why) > 0 {
			got = why[0].Kind
		}
		if got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}
