package cron_test

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/tempdir"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/job/cron"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

// TestOneProcessRunsEachTrigger adds the same job in several processes and checks that only one of
// them runs it at each trigger time.
func TestOneProcessRunsEachTrigger(t *testing.T) {
	tier.Processes(t)
	dev := devstack.RunT(t)
	var mu sync.Mutex
	runs := map[time.Time]int{}
	for _, color := range sdk.Colors {
		app, err := bluegreen.Start("fare", bluegreen.WithIdentity(sdk.Identity{Service: "fare", Color: color}),
			bluegreen.WithNacos(nacos.Config{Address: dev.Addr(), CacheDir: tempdir.New(t)}), bluegreen.WithClient(sdk.WithLastGoodFile("")))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if err := app.Stop(); err != nil {
				t.Error(err)
			}
		})
		if err := cron.Add(app, "reprice", "* * * * * *", func(_ context.Context, fire time.Time) error {
			mu.Lock()
			defer mu.Unlock()
			runs[fire]++
			return nil
		}); err != nil {
			t.Fatal(err)
		}
	}
	eventually.True(t, "the job has run three times", func() bool {
		mu.Lock()
		defer mu.Unlock()
		return len(runs) >= 3
	})
	mu.Lock()
	defer mu.Unlock()
	for fire, n := range runs {
		if n != 1 {
			t.Errorf("%d runs at %v, want 1", n, fire)
		}
	}
}

func TestAddErrors(t *testing.T) {
	source, err := sdk.NewMemorySource()
	if err != nil {
		t.Fatal(err)
	}
	app, err := bluegreen.Start("fare", bluegreen.WithSource(source))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = app.Stop() }()
	run := func(context.Context, time.Time) error { return nil }
	for _, c := range []struct {
		name, schedule string
		run            func(context.Context, time.Time) error
		want           string
	}{
		{"re price", "* * * * *", run, "re price"},
		{"reprice", "every day", run, "every day"},
		{"reprice", "* * * * *", nil, "function is nil"},
	} {
		if err := cron.Add(app, c.name, c.schedule, c.run); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("Add(%q, %q) = %v, want an error with %q", c.name, c.schedule, err, c.want)
		}
	}
}
