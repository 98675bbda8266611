package main

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/job"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// jobCluster runs commands against jobs that coordinate in memory.
type jobCluster struct {
	*testCLI
	coordinator job.Memory
	jobIDs      []string
}

// listingCoordinator is a coordinator in memory that lists the jobs of a cluster.
type listingCoordinator struct {
	*job.Memory
	ids *[]string
}

func (l listingCoordinator) Jobs(context.Context) ([]string, error) { return *l.ids, nil }

func withJobCluster(t *testing.T, f func(t *testing.T, w *jobCluster)) {
	t.Helper()
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		w := &jobCluster{testCLI: d}
		d.jobs = listingCoordinator{&w.coordinator, &w.jobIDs}
		f(t, w)
	})
}

// startJob makes the process with the boot ID run a job. Each shard takes the given time.
func (w *jobCluster) startJob(boot, name string, schedule job.Schedule, items int, takes time.Duration, opts ...job.Option) {
	w.t.Helper()
	run := func(ctx context.Context, _ job.Shard) error {
		if !pause.For(ctx, takes) {
			return context.Cause(ctx)
		}
		return nil
	}
	client := w.Clients[boot]
	if _, err := job.New(tracing.New(client), name, schedule, items, run, append(opts, job.WithCoordinator(&w.coordinator))...); err != nil {
		w.t.Fatal(err)
	}
	if id := job.DataID(client.Identity().Service, name); !strings.Contains(strings.Join(w.jobIDs, " ")+" ", id+" ") {
		w.jobIDs = append(w.jobIDs, id)
	}
	synctest.Wait() // the order of the processes determines which shards they get
}

func (w *jobCluster) status(service, name string) *status.Job {
	w.t.Helper()
	s := &status.Job{}
	if err := json.Unmarshal([]byte(w.mustRun("job status "+service+" "+name+" -o json")), s); err != nil {
		w.t.Fatal(err)
	}
	return s
}

func (w *jobCluster) list(service string) string { return w.mustRun("job list " + service) }

// runJobCommand runs job hold, release or run for the job settle. The error has the exit code and the output.
func (w *jobCluster) runJobCommand(command string, flags ...string) (string, error) {
	code, out, errs := w.runArgs(append([]string{"job", command, "order", "settle"}, flags...)...)
	if code != exit.OK {
		return out + errs, fmt.Errorf("exit %d: %s%s", code, out, errs)
	}
	return out + errs, nil
}

func TestJobOutputMatchesGoldenFiles(t *testing.T) {
	withJobCluster(t, func(t *testing.T, w *jobCluster) {
		minutely := job.Every(time.Minute)
		w.startJob("boot0", "settle", minutely, 4, 10*time.Second)
		w.startJob("boot1", "settle", minutely, 4, 10*time.Second)
		w.startJob("boot2", "bill", job.Cron("CRON_TZ=UTC 0 2 * * *"), 1, 0)
		<-time.After(time.Until(minutely.Next(time.Now())) + 5*time.Second)
		checkGolden(t, "job-list", w.list(""))
		checkGolden(t, "job-running", w.mustRun("job status order settle"))
		w.mustRun("activate checkout")
		w.mustRun("close checkout blue")
		checkGolden(t, "job-drained", w.mustRun("job status order settle"))
		if _, err := w.runJobCommand("hold", "--reason", "month's end"); err != nil {
			t.Fatal(err)
		}
		id := job.ItemDataID("order", "settle", 1)
		text, err := w.coordinator.Load(t.Context(), id)
		if err != nil {
			t.Fatal(err)
		}
		if err := w.coordinator.Publish(t.Context(), id, "token: who knows\n", text); err != nil {
			t.Fatal(err)
		}
		checkGolden(t, "job-held", w.mustRun("job status order settle")+"\n"+w.list("order"))
	})
}

// The processes run the shards at the next trigger time as status predicts.
func TestJobStatusPredictsShardOwners(t *testing.T) {
	withJobCluster(t, func(t *testing.T, w *jobCluster) {
		hourly := job.Every(time.Hour)
		for _, boot := range []string{"boot0", "boot1"} {
			w.startJob(boot, "settle", hourly, 6, 0)
		}
		fire := func() {
			t.Helper()
			said := w.status("order", "settle")
			next := hourly.Next(time.Now())
			<-time.After(time.Until(next) + 2*time.Second)
			for i, it := range w.status("order", "settle").Items {
				if it.By != said.Items[i].Next || !it.Fire.Equal(next) {
					t.Errorf("shard %d ran on %q for %v, want %q for %v", i, it.By, it.Fire, said.Items[i].Next, next)
				}
			}
		}
		<-time.After(time.Minute)
		fire()
		w.mustRun("activate checkout")
		w.mustRun("close checkout blue")
		fire()
		w.mustRun("open checkout blue")
		w.mustRun("share checkout 1:1")
		w.mustRun("promote checkout blue")
		fire()
	})
}

func TestJobStatusExplainsWhyNoProcessRuns(t *testing.T) {
	withJobCluster(t, func(t *testing.T, w *jobCluster) {
		w.mustRun("activate checkout")
		w.mustRun("close checkout blue")
		wantText := func(want ...string) {
			t.Helper()
			s := w.status("order", "settle")
			got := message.Join(s.Nobody...).String()
			for _, text := range want {
				if !strings.Contains(got, text) {
					t.Errorf("got %q, want %q", got, text)
				}
			}
			if len(want) == 0 && got != "" {
				t.Errorf("got %q, want somebody", got)
			}
		}
		// The new code has a job that the old code does not have.
		w.startJob("boot0", "settle", job.Every(time.Minute), 2, 0)
		<-time.After(2 * time.Minute)
		wantText("blue (1 process) is at stage out, green has no process with the job")
		if got := w.list("order"); !strings.Contains(got, "blocked: no process may run the job") {
			t.Errorf("got %s", got)
		}
		if _, err := w.runJobCommand("hold", "--reason", "x"); err == nil || !strings.Contains(err.Error(), "have not agreed on the job's definition yet") {
			t.Errorf("hold: %v", err)
		}
		w.mustRun("open checkout blue")
		w.mustRun("share checkout 1:1")
		w.mustRun("promote checkout blue")
		<-time.After(2 * time.Minute)
		wantText()
		w.mustRun("close checkout green")
		w.startJob("boot1", "settle", job.Every(time.Minute), 3, 0)
		<-time.After(2 * time.Minute)
		wantText()
		w.mustRun("open checkout green")
		w.mustRun("share checkout 1:1")
		w.mustRun("promote checkout green")
		if _, err := w.runJobCommand("hold", "--reason", "x"); err != nil {
			t.Fatal(err)
		}
		w.Stop("boot0")
		wantText("paused since", "by ann@desk: x", "of green have another definition")
	})
}

func TestJobRunPauseAndResume(t *testing.T) {
	withJobCluster(t, func(t *testing.T, w *jobCluster) {
		w.startJob("boot0", "settle", job.Every(time.Hour), 3, 5*time.Second)
		w.startJob("boot1", "settle", job.Every(time.Hour), 3, 5*time.Second)
		<-time.After(time.Minute)
		does := func(want, command string, flags ...string) {
			t.Helper()
			if got, err := w.runJobCommand(command, flags...); err != nil || !strings.Contains(got, want) {
				t.Errorf("got %q, %v, want %q", got, err, want)
			}
		}
		does("order settle  3 shards will run now\n", "run")
		<-time.After(time.Second)
		if s := w.status("order", "settle"); s.Items[2].State != status.ItemRunning || s.Manual == nil || s.Manual.By != "ann@desk" {
			t.Errorf("asked for a run, the job is %+v", s)
		}
		began := time.Now()
		does("order settle  3 shards have run\n", "run", "--wait", "--timeout", "1m")
		if took := time.Since(began); took < 9*time.Second || took > 11*time.Second {
			t.Errorf("it took %s, want the rest of one run and another one", took)
		}
		does("order settle  paused by ann@desk: month's end\n", "hold", "--reason", "month's end")
		does("no shard can start yet: the job is paused since", "run")
		_, err := w.runJobCommand("run", "--wait", "--timeout", "3s")
		if err == nil || !strings.HasPrefix(err.Error(), fmt.Sprintf("exit %d:", exit.Blocked)) {
			t.Fatalf("wait on a hold: %v", err)
		}
		for _, want := range []string{"waited 3s for the run", "no shard can start: the job is paused", "shard 2 has not started"} {
			if !strings.Contains(err.Error(), want) {
				t.Errorf("error %q does not say %q", err, want)
			}
		}
		does("resumed; it was paused by ann@desk: month's end\n", "release")
		does("was not paused\n", "release")
	})
}

func TestJobDryRun(t *testing.T) {
	withJobCluster(t, func(t *testing.T, w *jobCluster) {
		w.startJob("boot0", "settle", job.Every(time.Minute), 2, 0)
		<-time.After(90 * time.Second)
		id := job.DataID("order", "settle")
		before, err := w.coordinator.Load(t.Context(), id)
		if err != nil {
			t.Fatal(err)
		}
		for name, args := range map[string][]string{"hold:": {"hold"}, "manual:": {"run", "--wait"}} {
			out, err := w.runJobCommand(args[0], append(args[1:], "--reason", "x", "--dry-run")...)
			if err != nil || !strings.Contains(out, "would write "+id) || !strings.Contains(out, "+ "+name) {
				t.Errorf("got %q, %v", out, err)
			}
		}
		if after, err := w.coordinator.Load(t.Context(), id); err != nil || after != before {
			t.Errorf("has written %s, %v", after, err)
		}
	})
}

// A shard that skips a trigger because it is running does not count as run.
func TestJobRunReportsSkippedShard(t *testing.T) {
	withJobCluster(t, func(t *testing.T, w *jobCluster) {
		every := job.Every(time.Minute)
		w.startJob("boot0", "settle", every, 1, 70*time.Second, job.WithoutMisfire())
		<-time.After(time.Until(every.Next(time.Now())) + 30*time.Second)
		_, err := w.runJobCommand("run", "--wait", "--timeout", "5m")
		if err == nil || !strings.Contains(err.Error(), "shards 0: the run was skipped") {
			t.Errorf("got %v", err)
		}
	})
}

func TestUnknownJobIsExplained(t *testing.T) {
	withJobCluster(t, func(t *testing.T, w *jobCluster) {
		find := func(service, name string) string {
			code, _, errs := w.run("job status " + service + " " + name)
			if code != exit.Failed {
				t.Fatalf("%s %s: exit %d: %s", service, name, code, errs)
			}
			return errs
		}
		if got := find("order", "settle"); !strings.Contains(got, "check --namespace and --job-group") {
			t.Errorf("got %s", got)
		}
		w.startJob("boot0", "settle", job.Every(time.Minute), 1, 0)
		w.startJob("boot2", "bill", job.Every(time.Minute), 1, 0)
		<-time.After(time.Minute)
		if got := find("order", "settl"); !strings.Contains(got, "service order, job settl: no such job; the jobs of service order are: settle") {
			t.Errorf("got %s", got)
		}
		if got := find("stock", "settle"); !strings.Contains(got, "the existing jobs are: order settle, payment bill") {
			t.Errorf("got %s", got)
		}
	})
}

func TestJobUsage(t *testing.T) {
	withCLI(t, func(_ *testing.T, d *testCLI) {
		for line, want := range map[string]string{
			"job nonsense":                 "nonsense",
			"job stauts order settle":      "did you mean status?",
			"job list order settle":        `unexpected argument "settle"`,
			"job status order":             "JOB is missing",
			"job hold order settle":        "--reason is missing",
			"job run order settle --force": "unknown flag",
		} {
			d.expectExit(line, exit.Usage, want)
		}
	})
}

func TestJobJSON(t *testing.T) {
	withJobCluster(t, func(t *testing.T, w *jobCluster) {
		w.startJob("boot0", "settle", job.Every(time.Minute), 2, 0)
		<-time.After(2 * time.Minute)
		out := w.mustRun("job list -o json")
		var all []status.Job
		if err := json.Unmarshal([]byte(out), &all); err != nil || len(all) != 1 || len(all[0].Items) != 2 || all[0].Colors[0].Stage != sdk.Full {
			t.Errorf("got %+v, %v", all, err)
		}
		out, err := w.runJobCommand("hold", "--reason", "x", "-o", "json")
		var doc struct {
			Job      string
			Revision int64
			Hold     status.JobNote
		}
		if jsonErr := json.Unmarshal([]byte(out), &doc); jsonErr != nil || err != nil || doc.Job != "settle" || doc.Hold.Reason != "x" || doc.Revision < 2 {
			t.Errorf("got %s, %v, %v", out, jsonErr, err)
		}
	})
}
