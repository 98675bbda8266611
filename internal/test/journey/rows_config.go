package journey

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
)

const (
	// password is in each content. No output of a command or a service may have it.
	password = "s3cret-value"
	// newSettings is the name in the new content. The old content has none.
	newSettings = "+new"

	exitUsage, exitRefused, exitNeedsOperator = 2, 4, 10
)

// configRows returns the releases of configuration.
func configRows() (rows []Row) {
	reloading, restarting := slices.Clone(httpChain), slices.Clone(httpChain)
	reloading[0].Reader, reloading[1].Reader = script.Wraps, script.Opens
	restarting[0].Reader, restarting[1].Reader = script.Wraps, script.ReadsOnce
	for _, row := range []Row{
		{"released", reloading, ReleaseConfig, true},
		{"one command", reloading, releaseConfigWithOneCommand, false},
		{"harmful", reloading, giveUpHarmfulConfig, false},
		{"hangs", reloading, rollBackFaultyConfig(script.Hangs), false},
		{"crashes", reloading, rollBackFaultyConfig(script.Crashes), false},
		{"unreadable", reloading, refuseUnreadableConfig, false},
		{"with code", restarting, rollBackCodeWithConfig, false},
		{"edited", reloading, editConfigInRamp, false},
		{"runner killed", reloading, killRunnerInEachStep, false},
	} {
		rows = append(rows, Row{"config/" + row.Name, row.Chain, func(j *Journey) { row.Steps(j); j.expectNoPassword() }, row.IsShort})
	}
	return rows
}

// contentOf returns a document with line ends and characters that a careless copy would change.
func contentOf(name string, fault script.Fault) string {
	text, _ := json.Marshal(script.Settings{Name: name, Fault: fault, Password: password + " 密码"}) //nolint:gosec // a made-up password; strings cannot fail
	return " " + string(text) + "\r\n\r\n"
}

// publishConfig writes the original, as the console does.
func (m *machine) publishConfig(content string) {
	m.await("the document is published", func() error { return m.command(m.t.Context(), "service", "console", content).Run() })
	m.expectOriginal(content)
}

func (m *machine) expectOriginal(want string) {
	m.t.Helper()
	m.await("the original has the content", func() error {
		if got, _ := m.command(m.t.Context(), "service", "console").Output(); string(got) != want {
			return fmt.Errorf("got %q, want %q", got, want)
		}
		return nil
	})
}

func (j *Journey) writeConfigPlan(content string, pace Pace, more string) {
	j.write(script.Document, content)
	j.write("release.yaml", fmt.Sprintf("apiVersion: bluegreen/v1\nchannel: %s\nrelease: c1\nfirst: blue\nconfig: [{dataId: %s, file: %[2]s}]\nramp: %s\n%s",
		channel, script.Document, pace.Ramp, more))
}

func (j *Journey) expectOutput(command string, texts ...string) {
	j.t.Helper()
	got, err := os.ReadFile(j.path(command + ".log"))
	j.must(err)
	for _, want := range texts {
		if !strings.Contains(strings.Join(strings.Fields(string(got)), " "), want) {
			j.t.Fatalf("bluegreen %s has printed\n%s\nwant %q", command, got, want)
		}
	}
}

// expectNoPassword checks the logs, the report of the release and all rules.
func (j *Journey) expectNoPassword() {
	j.Do("report", channel)
	j.expectOutput("report", script.Document)
	j.Do("get", channel, "-o", "json")
	j.Do("backup", "backup.json")
	var backup struct{ Rules json.RawMessage }
	text, err := os.ReadFile(j.path("backup.json"))
	j.must(err)
	j.must(json.Unmarshal(text, &backup))
	j.write("rules.log", string(backup.Rules))
	logs, _ := filepath.Glob(j.path("*.log"))
	for _, name := range logs {
		if text, _ := os.ReadFile(name); strings.Contains(string(text), password) {
			j.t.Errorf("%s has a value of the document", filepath.Base(name))
		}
	}
}

// ReleaseConfig releases a good document to services that reload it.
func ReleaseConfig(j *Journey) {
	j.writeConfigPlan(contentOf(newSettings, ""), quickPace, "")
	j.Do("plan", "release.yaml")
	j.expectOutput("plan", "changed keys: name reloaded by: order, web")
	j.Do("apply", "release.yaml", "--fail-fast")
	j.ExpectServing(Old + newSettings)
	j.expectOriginal(contentOf(newSettings, ""))
}

func releaseConfigWithOneCommand(j *Journey) {
	j.write(script.Document, contentOf(newSettings, ""))
	apply := j.Start("config", "apply", channel, script.Document, "--fail-fast")
	j.AwaitStatus("holding")
	for state := ""; state != "completed"; time.Sleep(2 * time.Second) {
		switch state = j.readState().Status; state {
		case "holding": // at this traffic, the default ramp holds each step for minutes
			<-j.Start("promote", channel).done
		case "failed", "aborted", "waiting":
			j.t.Fatalf("the release is %s", j.readState())
		}
	}
	apply.ExpectExit(0)
	j.ExpectServing(Old + newSettings)
	j.Do("config", "apply", channel, script.Document)
	j.expectOutput("config", "already has this content")
	j.RollBack()
	j.expectOriginal(contentOf("", ""))
}

func giveUpHarmfulConfig(j *Journey) {
	j.write(script.Document, contentOf(newSettings, script.Fails))
	apply := j.Start("config", "apply", channel, script.Document)
	j.AwaitHarm(1)
	j.t.Log(j.AwaitStatus("aborted"))
	j.expectOutput("config", "with the new content of "+script.Document)
	if got := j.readStatus().shareSteps(); len(got) != 1 {
		j.t.Errorf("the release has run the steps %q, want an abort in the first", got)
	}
	j.ExpectServing(Old)
	j.Do("give-up", channel)
	apply.ExpectExit(exitTakenBack)
	j.ExpectServing(Old)
	j.expectOriginal(contentOf("", ""))
}

// rollBackFaultyConfig goes back from content with which a service no longer helps.
func rollBackFaultyConfig(fault script.Fault) func(*Journey) {
	return func(j *Journey) {
		if fault.IsFatal() {
			j.deadFrom = time.Now()
			j.write(faultFile("order", Old), "") // the supervisor expects exits
		}
		j.writeConfigPlan(contentOf(newSettings, fault), stayInRamp, "")
		apply := j.Start("apply", "release.yaml")
		j.AwaitHarm(1)
		j.RollBack()
		apply.ExpectExit(exitTakenBack)
	}
}

func (j *Journey) readStep() int {
	out, _ := j.command(j.t.Context(), "bluegreen", "status", channel, "-o", "json").Output() // the exit code repeats the status
	var status struct{ State struct{ At int } }
	j.must(json.Unmarshal(out, &status))
	return status.State.At
}

func refuseUnreadableConfig(j *Journey) {
	j.write(script.Document, "{\n\"password\": "+password+"\n}")
	j.Start("config", "apply", channel, script.Document).ExpectExit(exitUsage)
	j.expectOutput("config", "line 2")
	j.write(script.Document, `{"name": 7, "password": "`+password+`"}`)
	j.Start("config", "apply", channel, script.Document, "--fail-fast").ExpectExit(exitNeedsOperator)
	j.expectOutput("config", "has refused the content of")
	j.ExpectServing(Old)
	j.RollBack()
	j.expectOriginal(contentOf("", ""))
}

func rollBackCodeWithConfig(j *Journey) {
	j.writeConfigPlan(contentOf(newSettings, ""), quickPace, "deploy: {command: ./deploy.sh "+New+"}\n")
	j.Start("config", "apply", channel, script.Document).ExpectExit(exitRefused)
	j.expectOutput("config", "read by order without a reload")
	j.Do("apply", "release.yaml", "--fail-fast")
	j.ExpectServing(New + newSettings)
	j.RollBack()
	j.expectOriginal(contentOf("", ""))
	for _, r := range j.clients.since(j.began) {
		if got := r.version(); got != Old && got != New+newSettings {
			j.t.Fatalf("a request got %q, %v; want each code with its own configuration", r.path, r.err)
		}
	}
}

func editConfigInRamp(j *Journey) {
	j.writeConfigPlan(contentOf(newSettings, ""), stayInRamp, "")
	apply := j.Start("apply", "release.yaml")
	j.AwaitStatus("holding")
	edited := strings.Replace(contentOf("", ""), password, password+" rotated", 1) // an edit of the name would mix versions
	j.publishConfig(edited)
	j.t.Log(j.AwaitStatus("aborted"))
	j.expectOutput("apply", "was edited during the release")
	j.ExpectServing(Old)
	j.RollBack()
	apply.ExpectExit(exitTakenBack)
	j.expectOriginal(edited)
}

// killRunnerInEachStep sends SIGKILL to each runner shortly after it has completed one step.
func killRunnerInEachStep(j *Journey) {
	j.writeConfigPlan(contentOf(newSettings, ""), quickPace, "")
	var killedIn []int
	for done, args := 0, []string{"apply", "release.yaml"}; j.readState().Status != "completed"; args = []string{"run", channel} {
		cmd := j.command(j.t.Context(), "bluegreen", append(args, "--fail-fast", "--verbose")...)
		killer := &stepKiller{stepsLeft: done + 1, kill: func() { _ = cmd.Process.Kill() }}
		cmd.Stderr = killer
		if _ = cmd.Run(); cmd.ProcessState.ExitCode() > 0 {
			j.t.Fatalf("the runner has ended with %s:\n%s", cmd.ProcessState, &killer.output)
		}
		done = strings.Count(killer.output.String(), stepDone)
		killedIn = append(killedIn, j.readStep())
	}
	if j.t.Logf("killed in the steps %v", killedIn); len(killedIn) < 6 {
		j.t.Errorf("got %d runners, want at least one for each phase", len(killedIn))
	}
	j.ExpectServing(Old + newSettings)
	j.expectOriginal(contentOf(newSettings, ""))
}

// stepDone is in the line of a completed step. A runner also prints the steps of its predecessors.
const stepDone = " done: "

type stepKiller struct {
	output    strings.Builder
	stepsLeft int
	kill      func()
}

func (k *stepKiller) Write(p []byte) (int, error) {
	if k.stepsLeft -= strings.Count(string(p), stepDone); k.stepsLeft <= 0 {
		time.AfterFunc(300*time.Millisecond, k.kill) // about the time of the step's first write
	}
	return k.output.Write(p)
}
