package main

import (
	"context"
	"errors"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tempdir"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/job"
	jobnacos "github.com/bluegreen-go/bluegreen/job/nacos"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// startJobProcess starts a process that runs jobs over Nacos until the test ends.
func startJobProcess(t *testing.T, addr string, id sdk.Identity, jobs map[string]int) {
	t.Helper()
	shared, err := jobnacos.Open(nacos.Config{Address: addr, Logger: discardLogger, CacheDir: tempdir.New(t)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { // after the process
		ctx, cancel := context.WithTimeout(context.Background(), eventually.Limit)
		defer cancel()
		if err := shared.Close(ctx); err != nil {
			t.Errorf("close: %v", err)
		}
	})
	run := func(context.Context, job.Shard) error { return nil }
	id.Service = "order"
	tracer := tracing.New(startProcessWithIdentity(t, addr, id))
	for name, items := range jobs {
		if _, err := job.New(tracer, name, job.Every(time.Hour), items, run, job.WithCoordinator(shared)); err != nil {
			t.Fatal(err)
		}
	}
}

// TestHelperJobProcesses is not a test of its own. Other tests run it in a helper process.
func TestHelperJobProcesses(t *testing.T) {
	if addr := helperArguments(t); addr != "" {
		for _, c := range sdk.Colors {
			startJobProcess(t, addr, sdk.Identity{Color: c}, map[string]int{"settle": 4})
		}
		startJobProcess(t, addr, sdk.Identity{Lane: "f-1"}, map[string]int{"settle": 4, "trial": 2})
		awaitParentTestEnd()
	}
}

// TestJobsOverNacos runs the commands about jobs against a Nacos server, with processes that run
// the jobs.
func TestJobsOverNacos(t *testing.T) {
	tier.Processes(t)
	runInOwnProcess(t, testJobsOverNacos)
}

func testJobsOverNacos(t *testing.T) {
	srv := devstack.RunT(t)
	c := commandRunner{t, []string{"--nacos", srv.Addr()}}
	wantText := c.expect
	wantText("job list", exit.OK, "no process has a job\n")
	wantText("lane set f-1 order", exit.OK)
	startHelper(t, "TestHelperJobProcesses", srv.Addr())
	c.runUntil("job list order", "the processes agree", matchesExitAndWords(exit.OK, "blue 1, green 1, f-1 1", "/blue ×2", "/green ×2"))
	wantText("job list stock", exit.OK, "no process of service stock has a job\n")
	wantText("job list --namespace nowhere", exit.OK, "no process has a job\n")
	wantText("job status order settle --namespace nowhere", exit.Failed, "no such job, and no process has registered any job; check --namespace and --job-group")
	wantText("job status order settle --job-group SHOP", exit.Failed, "check --namespace and --job-group")
	wantText("job status order bill", exit.Failed, "the jobs of service order are: settle")
	wantText("job run order settle --dry-run", exit.OK, "would write job.order.settle", "+ manual:")
	wantText("job run order settle --wait --reason again", exit.OK, "4 shards have run\n")
	out := wantText("job status order settle -o yaml", exit.OK)
	var s struct {
		Manual status.JobNote
		Items  []status.JobItem
	}
	if err := yaml.Unmarshal([]byte(out), &s); err != nil || s.Manual.Reason != "again" || len(s.Items) != 4 || s.Items[0].State != status.ItemIdle || s.Items[0].Token == 0 {
		t.Errorf("got %+v, %v", s, err)
	}
	wantText("job status order trial", exit.OK, "only processes in lanes have the job: run it with bluegreen job run order trial --lane f-1")
	for name, items := range map[string]string{"settle": "4", "trial": "2"} {
		wantText("job run order "+name+" --lane f-1 --wait", exit.OK, items+" shards have run in lane f-1\n")
		wantText("job status order "+name, exit.OK, "In lane f-1:", "by ann@desk, served by lane f-1", "lane f-1  ", "manual runs only")
	}
	if err := srv.Publish(jobnacos.Group, job.ItemDataID("order", "settle", 1), "token: who knows\n"); err != nil {
		t.Fatal(err)
	}
	wantText("job list", exit.OK, "4, 1 UNREADABLE")
	wantText("job status order settle", exit.OK, "EDITED BY HAND", "who knows")
	wantText("job hold order settle --reason ticket-7", exit.OK, "paused by ann@desk: ticket-7\n")
	wantText("job run order settle --wait --timeout 1s -o json", exit.Blocked, `"exit": 3`, `"kind": "behind"`, "no shard can start: the job is paused")
	wantText("job release order settle", exit.OK, "resumed; it was paused by ann@desk: ticket-7\n")
	srv.Control("ConfigPublishRequest", func(devstack.Request) (bool, error) {
		return false, errors.New("The MySQL server is running with the --super-read-only option")
	})
	defer srv.Control("ConfigPublishRequest", nil) // the processes write when they stop
	wantText("job status order settle", exit.OK, "Nacos answers but cannot write", "only jobs without claims run")
}
