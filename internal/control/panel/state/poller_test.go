package state

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// slowReportsBackend is a backend that takes two seconds to return the reports.
type slowReportsBackend struct{ *store.Memory }

func (s slowReportsBackend) Agents(ctx context.Context) ([]sdk.Report, error) {
	time.Sleep(2 * time.Second)
	return s.Memory.Agents(ctx)
}

// A slow round delays the next one only in a large system.
func TestSlowPollDelaysTheNextOnlyInLargeSystem(t *testing.T) {
	for processes, want := range map[int]time.Duration{4: time.Second, 400: 18 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			memory := store.NewMemory()
			doc, err := store.New(memory).Create(t.Context(), "checkout", []string{"order"})
			if err != nil {
				t.Fatal(err)
			}
			for i := range processes {
				memory.PutAgent(sdk.Report{
					Identity: sdk.Identity{Service: "order", Color: sdk.Blue, Boot: fmt.Sprint(i)}, At: time.Now(),
					Channels: []sdk.ChannelReport{{Channel: doc.Name, Revision: doc.Revision, Hash: doc.Hash, Converged: doc.Revision}},
				})
			}
			p := NewPoller(store.New(slowReportsBackend{memory}), time.Second, Sources{})
			p.RequestSubjects(SubjectChannel + "checkout")
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			var rounds []*Snapshot
			p.Run(ctx, func(s *Snapshot) {
				if rounds = append(rounds, s); len(rounds) == 2 {
					cancel()
				}
			})
			if got := rounds[1].StartedAt.Sub(rounds[0].EndedAt); got != want {
				t.Errorf("%d processes: got a pause of %s, want %s", processes, got, want)
			}
		})
	}
}

func TestPollKeepsTheChannelsInAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		memory := store.NewMemory()
		if _, err := store.New(memory).Create(t.Context(), "checkout", []string{"order"}); err != nil {
			t.Fatal(err)
		}
		p := NewPoller(store.New(memory), time.Second, Sources{})
		p.RequestSubjects(SubjectChannel + "checkout")
		before := p.Poll(t.Context())
		memory.SetError(errors.New("refused"))
		time.Sleep(time.Second)
		if s := p.Poll(t.Context()); s.Problem == nil || s.Channel("checkout") == nil || s.Channel("checkout").Board == nil || !s.ReadAt.Equal(before.ReadAt) {
			t.Errorf("got %+v, want a problem and the last board", s)
		}
		memory.SetError(nil)
		if s := p.Poll(t.Context()); s.Problem != nil || !s.ReadAt.After(before.ReadAt) {
			t.Errorf("got %+v, want a new state", s)
		}
	})
}
