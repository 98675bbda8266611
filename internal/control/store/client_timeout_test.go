package store

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// timeoutReportSection reports a client timeout like package rpc.
type timeoutReportSection struct{ ClientTimeout time.Duration }

func (timeoutReportSection) Behind(*sdk.Channel) []sdk.Blocker { return nil }
func (p timeoutReportSection) Section() any                    { return p }

func TestDelaysUseReportedClientTimeouts(t *testing.T) {
	for name, tt := range map[string]struct {
		reported time.Duration
		opts     []Option
		want     string
	}{
		"short":     {time.Second, nil, ": 4s"},
		"long":      {10 * time.Second, nil, ": 11s"},
		"very long": {time.Hour, nil, ": 21s"},
		"fixed":     {10 * time.Second, []Option{WithClientTimeout(time.Second)}, ": 2s"},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				gateway := w.startShop()
				w.Clients[gateway].AddPart("rpc", timeoutReportSection{tt.reported})
				s := w.newController(tt.opts...)
				if _, err := s.Activate(w.ctx, "checkout", sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
					t.Fatal(err)
				}
				if _, err := s.Close(w.ctx, "checkout", sdk.Blue); err != nil {
					t.Fatal(err)
				}
				if !w.hasEvent("before the release", tt.want) || !w.hasEvent("between the two drain checks", tt.want) {
					t.Errorf("want two waits of%s, got\n%s", tt.want, w.eventLog())
				}
			})
		})
	}
}
