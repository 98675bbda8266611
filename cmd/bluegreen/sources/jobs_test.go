package sources

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/job"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

// fakeCoordinator is an in-memory coordinator that lists two jobs. One of them no longer exists.
type fakeCoordinator struct{ *job.Memory }

func (fakeCoordinator) Jobs(context.Context) ([]string, error) {
	return []string{job.DataID("order", "settle"), job.DataID("order", "gone")}, nil
}

func TestJobsListsEachJobOrItsError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		rules, shared := store.NewMemory(), fakeCoordinator{&job.Memory{}}
		client := sdktest.NewClient(t, sdk.Identity{Service: "order", Color: sdk.Blue, Host: "h", Boot: "b"}, rules)
		work := func(context.Context, job.Shard) error { return nil }
		if _, err := job.New(tracing.New(client), "settle", job.Every(time.Minute), 3, work, job.WithCoordinator(shared)); err != nil {
			t.Fatal(err)
		}
		<-time.After(10 * time.Minute)
		all, err := Jobs(store.New(rules).Rules, shared)(t.Context())
		if err != nil || len(all) != 2 {
			t.Fatalf("got %+v, %v", all, err)
		}
		if j := all[0]; j.Service != "order" || j.Job != "settle" || len(j.Items) != 3 || j.LastFire().IsZero() || len(j.Members) != 1 || !j.Members[0].Runs || len(j.Nobody) != 0 {
			t.Errorf("got %+v", j)
		}
		if j := all[1]; j.Job != "gone" || j.Error.IsZero() {
			t.Errorf("a job that no process has: got %+v", j)
		}
		broken := errors.New("no rules")
		if _, err := Jobs(func(context.Context) (*sdk.Rules, error) { return nil, broken }, shared)(t.Context()); !errors.Is(err, broken) {
			t.Errorf("got %v", err)
		}
	})
}
