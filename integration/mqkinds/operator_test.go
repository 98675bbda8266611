package mqkinds

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/internal/proc"
)

// plan has short waits, so a release has no baseline and no load test. Its health gate ignores the latency,
// because the machine can be busy. Aborted processes stay, so that the broker asks them about their open transactions.
const plan = `apiVersion: bluegreen/v1
channel: shop
release: %[1]s
first: blue
deploy: {command: sh deploy.sh, versions: {order: %[1]s, stock: %[1]s}}
keepAborted: true
ramp: {steps: [%[2]s], hold: 10s}
messages: {ramp: true, migrate: true}
jobs: {ramp: true}
gates: [{name: headroom, headroom: {off: true}}, {name: health, health: {tolerance: {latencyMargin: 1m}}}]
waits: {clientTimeout: 500ms, quiet: 1s}
`

// deployScript asks the test for a deployment, and waits until the test has made it.
const deployScript = `echo $BLUE_GREEN_COLOR $BLUE_GREEN_VERSIONS >request.tmp && mv request.tmp request
while test -e request; do sleep 0.2; done
`

// commandLimit ends a command that hangs.
const commandLimit = 5 * time.Minute

// operator runs the built command, and makes the deployments that it asks for.
type operator struct {
	t      *testing.T
	dir    string
	env    []string
	deploy func(color, version string)
}

func (o operator) writeFile(name, text string) {
	mustSucceed(o.t, os.WriteFile(filepath.Join(o.dir, name), []byte(text), 0o600))
}

// apply releases a version. If the health gate asks for a decision, the operator runs the command answer.
func (o operator) apply(version, steps, answer string, wantCode int) {
	o.writeFile("deploy.sh", deployScript)
	o.writeFile("plan.yaml", fmt.Sprintf(plan, version, steps))
	o.runAndAnswer("apply --fail-fast --replace plan.yaml", answer, wantCode)
}

// run runs a command that must succeed.
func (o operator) run(line string) { o.runAndAnswer(line, "", 0) }

func (o operator) runAndAnswer(line, answer string, wantCode int) {
	path, err := bluegreenCommand.Path()
	mustSucceed(o.t, err)
	p, err := proc.Start(proc.Config{Path: path, Args: strings.Fields(line), Dir: o.dir, Env: append([]string{"XDG_STATE_HOME=" + o.dir}, o.env...)})
	mustSucceed(o.t, err)
	defer p.Kill()
	const allLines = 1000
	began, answered := time.Now(), 0
	for ticks := time.Tick(200 * time.Millisecond); ; {
		select {
		case <-p.Done():
			if code := exitCode(p.Err()); code != wantCode && wantCode != anyCode {
				o.t.Fatalf("bluegreen %s: got the exit code %d, want %d:\n%s", line, code, wantCode, p.Tail(allLines))
			}
			o.t.Logf("bluegreen %s took %.0f s:\n%s", line, time.Since(began).Seconds(), p.Tail(allLines))
			return
		case <-ticks:
		}
		if time.Since(began) > commandLimit {
			o.t.Fatalf("bluegreen %s has not ended after %v:\n%s", line, commandLimit, p.Tail(allLines))
		}
		o.deployIfAsked()
		if asked := strings.Count(p.Tail(allLines), "gate needs a decision"); asked > answered && answer != "" {
			answered = asked
			o.runAndAnswer(answer, "", anyCode) // the gate may have withdrawn its question
		}
	}
}

func (o operator) deployIfAsked() {
	request := filepath.Join(o.dir, "request")
	text, err := os.ReadFile(request)
	if err != nil {
		return
	}
	words := strings.Fields(string(text)) // the colour, then each service with its version; the versions are equal
	o.deploy(words[0], words[len(words)-1])
	mustSucceed(o.t, os.Remove(request))
}

// anyCode accepts each exit code.
const anyCode = -2

func exitCode(err error) int {
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return exit.ExitCode()
	}
	if err != nil {
		return -1
	}
	return 0
}
