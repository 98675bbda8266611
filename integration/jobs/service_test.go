package jobs_test

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/internal/proc"
	"github.com/bluegreen-go/bluegreen/internal/test/joblog"
	"github.com/bluegreen-go/bluegreen/job"
	jobnacos "github.com/bluegreen-go/bluegreen/job/nacos"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// stopTimeout is the maximum time for a process to end. It is shorter than leaseWaitTimeout.
const stopTimeout = time.Minute

// testService is a service with its processes and the log that they write.
type testService struct {
	t               *testing.T
	baseConfig      workerConfig // common configuration of all processes
	startTime       time.Time
	logExpectations joblog.Rules

	coordinator *jobnacos.Coordinator // coordinator for admin
	admin       *job.Admin

	processes map[string]*proc.Process
}

// newTestService returns a service without processes.
func newTestService(t *testing.T, base workerConfig) *testService {
	t.Helper()
	base.Dir = t.TempDir()
	base.Log = filepath.Join(base.Dir, "log")
	w := &testService{
		t: t, baseConfig: base, startTime: time.Now(), processes: map[string]*proc.Process{},
		logExpectations: joblog.Rules{ShardCounts: map[string]int{jobName: base.Items}, TriggerTimes: map[string][]time.Time{}, KillTimes: map[string]time.Time{}},
	}
	log, err := joblog.Open(base.Log) // creates the log
	if err != nil {
		t.Fatal(err)
	}
	log.Close()
	if w.coordinator, err = jobnacos.Open(base.nacosConfig()); err != nil {
		t.Fatal(err)
	}
	w.admin = job.NewAdmin(w.coordinator, base.Service)
	t.Cleanup(func() {
		w.stopAllProcesses()
		ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
		defer cancel()
		if err := w.coordinator.Close(ctx); err != nil {
			t.Errorf("close: %v", err)
		}
	})
	return w
}

// startProcess starts a process. change modifies its configuration.
func (w *testService) startProcess(name string, color sdk.Color, change ...func(*workerConfig)) {
	w.t.Helper()
	p := w.baseConfig
	p.Name = name
	for _, f := range change {
		f(&p)
	}
	raw, err := json.Marshal(p)
	if err != nil {
		w.t.Fatal(err)
	}
	exe, err := os.Executable()
	if err != nil {
		w.t.Fatal(err)
	}
	env := []string{workerConfigEnv + "=" + string(raw), sdk.EnvColor + "="}
	if color != sdk.Neutral {
		env[1] += color.String()
	}
	if w.processes[name], err = proc.Start(proc.Config{Path: exe, Env: env}); err != nil {
		w.t.Fatal(err)
	}
}

// awaitProcessesReady waits until all processes know their shards and the other processes.
func (w *testService) awaitProcessesReady() {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(w.t.Context(), leaseWaitTimeout)
	defer cancel()
	for name, p := range w.processes {
		if _, err := p.WaitLine(ctx, readyLogLine); err != nil {
			w.t.Fatalf("%s: %v", name, err)
		}
	}
	w.awaitLogCondition("all are on the list", func([]joblog.Entry) bool {
		members, err := w.coordinator.Members(ctx, job.DataID(w.baseConfig.Service, jobName))
		return err == nil && len(members) == len(w.processes)
	})
	w.logf("%d processes are ready", len(w.processes))
}

// stopProcesses stops processes like a deployment platform does.
func (w *testService) stopProcesses(names ...string) {
	w.t.Helper()
	var all sync.WaitGroup
	for _, name := range names {
		p := w.processes[name]
		delete(w.processes, name)
		all.Go(func() {
			if p.Stop(stopTimeout + 5*time.Second); p.Err() != nil {
				w.t.Errorf("%s ended with %v:\n%s", name, p.Err(), p.Tail(20))
			} else if w.t.Failed() {
				w.t.Logf("%s:\n%s", name, p.Tail(20))
			}
		})
	}
	all.Wait()
}

func (w *testService) stopAllProcesses() {
	var names []string
	for name := range w.processes {
		names = append(names, name)
	}
	w.stopProcesses(names...)
}

// killProcess kills a process, like a crash.
func (w *testService) killProcess(name string) {
	w.processes[name].Kill()
	delete(w.processes, name)
	w.logExpectations.KillTimes[name] = time.Now()
}

// logf logs a message with the time since the start of the test.
func (w *testService) logf(format string, args ...any) {
	w.t.Helper()
	w.t.Logf("%5.1f s  "+format, append([]any{time.Since(w.startTime).Seconds()}, args...)...)
}

// logEntries returns the current entries of the log.
func (w *testService) logEntries() []joblog.Entry {
	all, _ := joblog.Read(w.baseConfig.Log) // ignore an incomplete last line
	return all
}

// awaitLogCondition polls until a condition holds.
func (w *testService) awaitLogCondition(what string, ok func([]joblog.Entry) bool) {
	w.t.Helper()
	limit := time.NewTimer(leaseWaitTimeout)
	defer limit.Stop()
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for !ok(w.logEntries()) {
		select {
		case <-limit.C:
			w.t.Fatalf("timed out after %v waiting until: %s\nproblems in the log so far: %q", leaseWaitTimeout, what, w.checkLog().Problems)
		case <-tick.C:
		}
	}
}

// requestManualRun requests a run of all shards in addition to the schedule, and returns its
// trigger time.
func (w *testService) requestManualRun() time.Time {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(w.t.Context(), leaseWaitTimeout)
	defer cancel()
	note := job.NoteOf("test", "") // a repeated request for the same time starts only one run
	for err := w.admin.Run(ctx, jobName, note); err != nil; err = w.admin.Run(ctx, jobName, note) {
		if ctx.Err() != nil {
			w.t.Fatal(err)
		}
		w.logf("asking for a run again: %v", err)
	}
	return note.At
}

// nextTriggerTime returns the first trigger time after the given duration from now.
func (w *testService) nextTriggerTime(after time.Duration) time.Time {
	s := w.baseConfig.schedule()
	return s.Next(time.Now().Add(after))
}

// awaitAllShardsStarted waits until every shard has started for the trigger times. The final check
// also requires these runs.
func (w *testService) awaitAllShardsStarted(fires ...time.Time) {
	w.t.Helper()
	w.logExpectations.TriggerTimes[jobName] = append(w.logExpectations.TriggerTimes[jobName], fires...)
	if last := slices.MaxFunc(fires, time.Time.Compare); time.Until(last) > 0 {
		time.Sleep(time.Until(last)) // real clock: the processes start their shards at this time
	}
	w.awaitLogCondition("every item begins", func([]joblog.Entry) bool { return w.checkLog().MissedRuns == 0 })
}

func (w *testService) checkLog() joblog.Verdict {
	return joblog.Check(w.logEntries(), w.logExpectations)
}

// stopAndCheckLog stops all processes and checks the log.
func (w *testService) stopAndCheckLog() joblog.Verdict {
	w.t.Helper()
	w.stopAllProcesses()
	all, err := joblog.Read(w.baseConfig.Log)
	if err != nil {
		w.t.Fatal(err)
	}
	v := joblog.Check(all, w.logExpectations)
	w.logf("%d runs; of %d that had to be: %d missing; %d doubled, %d on a drained colour, %d tokens did not grow; %v",
		v.Starts, v.RequiredRuns, v.MissedRuns, v.DuplicateRuns, v.DrainedStarts, v.StaleTokens, scheduledStartDelays(all))
	return v
}

// stopAndRequireCleanLog ends the service and fails the test if the log contains a problem.
func (w *testService) stopAndRequireCleanLog() {
	w.t.Helper()
	for _, p := range w.stopAndCheckLog().Problems {
		w.t.Error(p)
	}
}
