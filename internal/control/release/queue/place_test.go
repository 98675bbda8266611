package queue

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
)

func enter(ctx context.Context, t *testing.T, backend store.Backend, release string) *Place {
	t.Helper()
	p, err := Enter(ctx, store.New(backend), Job{Channel: "shop", Release: release})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.stopBeats)
	return p
}

// checkFor calls Check as a waiting job does, and returns the last result.
func checkFor(t *testing.T, p *Place, d time.Duration) (turn Turn) {
	t.Helper()
	for end := time.Now().Add(d); ; <-time.After(2 * time.Second) {
		var err error
		if turn, err = p.Check(t.Context()); err != nil {
			t.Fatal(err)
		}
		if !time.Now().Before(end) {
			return turn
		}
	}
}

func TestSilentJobLosesItsPlaceAndLearnsWhoHasPassedIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		backend := store.NewMemory()
		ctx, freeze := context.WithCancel(t.Context())
		first, second, third := enter(ctx, t, backend, "r1"), enter(t.Context(), t, backend, "r2"), enter(t.Context(), t, backend, "r3")
		if turn := checkFor(t, second, 10*time.Minute); len(turn.Ahead) != 1 || !turn.IsCertain {
			t.Fatalf("got %+v, want a living job ahead", turn)
		}
		freeze()
		if turn := checkFor(t, second, 30*time.Second); len(turn.Ahead) != 1 {
			t.Errorf("after 30 s of silence: got %+v, want the job ahead", turn)
		}
		if turn := checkFor(t, second, 30*time.Second); len(turn.Ahead) != 0 {
			t.Errorf("after 60 s of silence: got %+v, want no job ahead", turn)
		}
		second.Leave(t.Context(), true)
		if turn := checkFor(t, first, 0); len(turn.Ahead) != 0 || !slices.Equal(turn.Overtaken, []Begun{{2, "shop", "r2"}}) {
			t.Errorf("got %+v, want the first place, and the release of the second job", turn)
		}
		if turn := checkFor(t, third, 0); idsOf(turn.Ahead) != first.job.ID || len(turn.Overtaken) != 0 {
			t.Errorf("got %+v, want the first job ahead again", turn)
		}
	})
}

func TestTimeWithoutAReadIsNoSilence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		backend := store.NewMemory()
		enter(t.Context(), t, backend, "r1").stopBeats()
		second := enter(t.Context(), t, backend, "r2")
		checkFor(t, second, 0)
		<-time.After(5 * time.Minute)
		if turn := checkFor(t, second, 20*time.Second); len(turn.Ahead) != 1 || turn.IsCertain {
			t.Errorf("got %+v, want a job ahead that may still give a sign of life", turn)
		}
	})
}

func TestJobsKeepTheirOrderInADamagedDocument(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		backend := store.NewMemory()
		first, second := enter(t.Context(), t, backend, "r1"), enter(t.Context(), t, backend, "r2")
		if err := store.New(backend).Edit(t.Context(), catalog.Queue, func(string) (string, error) { return "jobs: [", nil }); err != nil {
			t.Fatal(err)
		}
		checkFor(t, second, 0)
		checkFor(t, first, 0)
		enter(t.Context(), t, backend, "r3")
		jobs, err := List(t.Context(), store.New(backend))
		if err != nil || len(jobs) != 3 || jobs[0].Release != "r1" || jobs[1].Release != "r2" {
			t.Errorf("got %+v and %v, want the three jobs in their order", jobs, err)
		}
	})
}

// slowBackend takes as long for a request as a distant server.
type slowBackend struct{ *store.Memory }

func (b slowBackend) Publish(ctx context.Context, dataID, content, old string) error {
	<-time.After(100 * time.Millisecond)
	return b.Memory.Publish(ctx, dataID, content, old)
}

func TestJobsOfOneInstantAllGetANumber(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		backend, numbers := slowBackend{store.NewMemory()}, make([]int64, 32)
		var all sync.WaitGroup
		for i := range numbers {
			all.Go(func() {
				p, err := Enter(t.Context(), store.New(backend), Job{Channel: "shop"})
				if err != nil {
					t.Error(err)
					return
				}
				p.stopBeats()
				numbers[i] = p.job.Number
			})
		}
		all.Wait()
		if slices.Sort(numbers); len(slices.Compact(slices.Clone(numbers))) != len(numbers) || numbers[0] != 1 {
			t.Errorf("got the numbers %v, want each once", numbers)
		}
	})
}
