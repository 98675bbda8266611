package journey

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"
)

// Exit codes of the command.
const (
	exitTakenBack = 11
)

// Command is a running bluegreen command.
type Command struct {
	journey *Journey
	args    []string
	done    chan struct{}
	code    int
	cancel  context.CancelFunc // sends SIGTERM
}

// Start starts the command bluegreen, as in another terminal.
func (j *Journey) Start(args ...string) *Command {
	return j.startLogged(args[0], cmp.Or(j.otherCommand, "bluegreen"), args...)
}

// With calls f. Meanwhile, the operator types another build of the command, which has an absolute path.
func (j *Journey) With(command string, f func()) {
	j.otherCommand = command
	defer func() { j.otherCommand = "" }()
	f()
}

// Interrupt sends SIGTERM to the command, and blocks until it has ended.
func (c *Command) Interrupt() {
	c.cancel()
	<-c.done
}

// AwaitOutput blocks until a command has printed a text.
func (j *Journey) AwaitOutput(command, text string) {
	j.t.Helper()
	j.await(command+" prints "+text, func() error {
		if got, _ := os.ReadFile(j.path(command + ".log")); !strings.Contains(string(got), text) { // the file may not exist yet
			return fmt.Errorf("it has printed\n%s", got)
		}
		return nil
	})
}

func (j *Journey) startLogged(log, program string, args ...string) *Command {
	ctx, cancel := context.WithCancel(j.t.Context())
	c := &Command{journey: j, cancel: cancel, args: args, done: make(chan struct{})}
	go func() {
		defer close(c.done)
		c.code = j.runLogged(j.command(ctx, program, args...), log)
	}()
	j.t.Cleanup(func() { <-c.done })
	return c
}

// awaitEnd blocks until the command has ended. It returns false if the release stays in one step for stepLimit.
func (c *Command) awaitEnd() bool {
	for left := stepLimit; left > 0; left = stepLimit - time.Since(c.journey.readStatus().stepStart()) {
		select {
		case <-c.done:
			return true
		case <-time.After(left):
		}
	}
	return false
}

// ExpectExit blocks until the command has ended, and checks its exit code.
func (c *Command) ExpectExit(want int) {
	t := c.journey.t
	t.Helper()
	if !c.awaitEnd() {
		<-c.journey.Start("get", channel).done // its log has the blockers
		t.Fatalf("bluegreen %s has made no step for %v; the release is %s", c.args, stepLimit, c.journey.readState())
	}
	if c.code != want {
		t.Fatalf("bluegreen %s: got exit code %d, want %d; the release is %s", c.args, c.code, want, c.journey.readState())
	}
}

// Do runs the command bluegreen, which must succeed.
func (j *Journey) Do(args ...string) {
	j.t.Helper()
	j.Start(args...).ExpectExit(0)
}

// Restart restarts processes outside a release. A unit is SERVICE@COLOUR.
func (j *Journey) Restart(units ...string) {
	j.t.Helper()
	j.must(j.command(j.t.Context(), "systemctl", append([]string{"restart"}, units...)...).Run())
}

// Crash is like [Journey.Restart], with SIGKILL.
func (j *Journey) Crash(units ...string) {
	forEachAtOnce(j.supervisor.find(units...), (*unit).crashAndRestart)
}

// Pace is the only part of a plan that a row chooses: the fields ramp and verify, in YAML; "": the default.
type Pace struct {
	Ramp, Verify  string
	NamesVersion  bool   // the plan has deploy.version, so that a retry need not wait for queued restarts
	ListsVersions bool   // the plan has deploy.versions with all services, so that it rolls back by itself
	Services      string // further lines, such as add and remove
}

// Apply starts the release of a version.
func (j *Journey) Apply(version string, pace Pace, flags ...string) *Command {
	deploy := "command: ./deploy.sh " + version
	if pace.NamesVersion {
		deploy += ", version: " + version
	}
	if pace.ListsVersions {
		var versions []string
		for _, service := range j.chain {
			versions = append(versions, service.Name+": "+version)
		}
		deploy = "command: ./deploy.sh, versions: {" + strings.Join(versions, ", ") + "}"
	}
	plan := fmt.Sprintf("apiVersion: bluegreen/v1\nchannel: %s\nrelease: %s\ndeploy: {%s}\nramp: %s\n", channel, version, deploy, pace.Ramp)
	plan += pace.Services
	if pace.Verify != "" {
		plan += "verify: " + pace.Verify + "\n"
	}
	j.write("release.yaml", plan)
	return j.Start(append([]string{"apply", "release.yaml"}, flags...)...)
}

// releaseStatus is a part of the output of `bluegreen status`.
type releaseStatus struct {
	State releaseState
	Log   []struct {
		At   time.Time
		Step string
	}
}

type releaseState struct{ Status, Why string }

// stepStart returns when the log first names its last step; the zero time if it is empty.
func (s releaseStatus) stepStart() (at time.Time) {
	for i, change := range s.Log {
		if i == 0 || change.Step != s.Log[i-1].Step {
			at = change.At
		}
	}
	return at
}

// shareSteps returns the steps that have changed the share. A ramp skips those below its startRate.
func (s releaseStatus) shareSteps() (steps []string) {
	for _, change := range s.Log {
		if strings.HasPrefix(change.Step, "share ") {
			steps = append(steps, change.Step)
		}
	}
	return slices.Compact(steps)
}

// Steps returns the steps that the last release has taken, in their order.
func (j *Journey) Steps() (steps []string) {
	for _, change := range j.readStatus().Log {
		steps = append(steps, change.Step)
	}
	return slices.Compact(steps)
}

// StepStarts returns the times at which the release has begun a step, such as "open blue".
func (j *Journey) StepStarts(step string) (times []time.Time) {
	log := j.readStatus().Log
	for i := 1; i < len(log); i++ {
		if log[i].Step == step && log[i-1].Step != step { // an entry names the step before its change
			times = append(times, log[i-1].At)
		}
	}
	return times
}

func (j *Journey) readState() releaseState { return j.readStatus().State }

func (j *Journey) readStatus() (status releaseStatus) {
	ctx, cancel := context.WithTimeout(j.t.Context(), stepLimit)
	defer cancel()
	out, _ := j.command(ctx, "bluegreen", "status", channel, "-o", "json").Output() // the exit code repeats the status
	if err := json.Unmarshal(out, &status); err != nil {
		return releaseStatus{State: releaseState{"unknown", err.Error()}}
	}
	return status
}

// AwaitStatus blocks until `bluegreen status` shows the status, and returns its reason. It tells the
// operator when to act, and proves nothing.
func (j *Journey) AwaitStatus(want string) (why string) {
	j.t.Helper()
	j.await("the release is "+want, func() error {
		state := j.readState()
		switch why = state.Why; state.Status {
		case want:
			return nil
		case "completed", "given-up", "aborted", "failed":
			j.t.Fatalf("the release is %s, want %s", state, want)
		}
		time.Sleep(2 * time.Second) // many rows ask at once
		return fmt.Errorf("it is %s", state)
	})
	return why
}

// RollBack types the one command for the way back, and logs how long users had to wait for the old code.
func (j *Journey) RollBack() {
	j.t.Helper()
	j.supervisor.firstRestart.Store(0)
	began := time.Now()
	j.Do("rollback", channel)
	j.ExpectDeployed(Old)
	var wait time.Duration
	for _, r := range j.clients.since(began) {
		if r.version() != Old {
			wait = max(wait, r.began.Sub(began))
		}
	}
	j.t.Logf("the old code served all requests after %.1f s; the first deployment stopped its processes in %.1f s",
		wait.Seconds(), time.Duration(j.supervisor.firstRestart.Load()).Seconds())
}
