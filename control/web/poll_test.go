package web

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// slowReports is a backend that takes two seconds to return the reports.
type slowReports struct{ *store.Memory }

func (s slowReports) Agents(ctx context.Context) ([]sdk.Report, error) {
	<-time.After(2 * time.Second)
	return s.Memory.Agents(ctx)
}

// A slow round delays the next one only in a large system.
func TestPauseAfterSlowRound(t *testing.T) {
	for processes, want := range map[int]time.Duration{4: DefaultPoll, 400: 18 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			memory := store.NewMemory()
			doc, err := store.New(memory).Create(t.Context(), "checkout", []string{"order"})
			if err != nil {
				t.Fatal(err)
			}
			for i := range processes {
				memory.PutAgent(agent(doc.Channel, doc.Hash, "order", sdk.Blue, i, ""))
			}
			p := newPoller(store.New(slowReports{memory}), defaults())
			p.want(subjectChannel + "checkout")
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			var rounds []*snapshot
			p.run(ctx, func(s *snapshot) {
				if rounds = append(rounds, s); len(rounds) == 2 {
					cancel()
				}
			})
			if got := rounds[1].began.Sub(rounds[0].at); got != want {
				t.Errorf("%d processes: got a pause of %s, want %s", processes, got, want)
			}
		})
	}
}
