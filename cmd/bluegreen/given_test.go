package main

import (
	"bytes"
	"context"
	"io"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// deployScript asks the test for a deployment; see [testCLI.execute].
const deployScript = "#!/bin/sh\nfor word in $BLUE_GREEN_VERSIONS; do version=$word; done\necho $BLUE_GREEN_COLOR $version >>requested\n"

// onFreshHost moves the test to a host that has applied nothing, with these files in its working directory.
func onFreshHost(t *testing.T, files map[string]string) {
	t.Helper()
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	t.Chdir(t.TempDir())
	for name, content := range files {
		if err := os.WriteFile(name, []byte(content), 0o700); err != nil {
			t.Fatal(err)
		}
	}
}

// execute runs a command, and does the deployments that [deployScript] requests meanwhile. terminal may be nil. Each
// function of during is called twice a second.
func (d *testCLI) execute(ctx context.Context, line string, terminal io.Reader, during ...func()) (code int, output string) {
	d.t.Helper()
	var out bytes.Buffer
	done := make(chan int, 1)
	go func() {
		done <- cli.Run(ctx, cli.Environment{Out: &out, Err: &out, Connect: d.connect, Terminal: terminal}, strings.Fields(line))
	}()
	for range 2 * 3600 {
		select {
		case code := <-done:
			return code, out.String()
		case <-time.After(time.Second / 2):
		}
		if request, err := os.ReadFile("requested"); err == nil && os.Remove("requested") == nil {
			color, version, _ := strings.Cut(strings.TrimSpace(string(request)), " ")
			d.Upgrade(map[string]sdk.Color{"blue": sdk.Blue, "green": sdk.Green}[color], version)
		}
		for _, f := range during {
			f()
		}
	}
	d.t.Fatalf("bluegreen %s does not end", line)
	return 0, ""
}

func (d *testCLI) expectExecution(line string, terminal io.Reader, want int, words ...string) {
	d.t.Helper()
	code, output := d.execute(d.t.Context(), line, terminal)
	if checkContainsAll(d.t, output, words...); code != want {
		d.t.Fatalf("bluegreen %s: exit %d, want %d\n%s", line, code, want, output)
	}
}

func (d *testCLI) storedRelease() *record.Record {
	rec, _ := release.NewRunner(store.New(d.backend)).Get(d.t.Context(), "checkout")
	return rec
}

// applyUntilAcceptance runs release.yaml until the new code has all traffic, and then interrupts the runner. If accepts
// is true, it completes the release instead.
func (d *testCLI) applyUntilAcceptance(accepts bool, flags ...string) {
	d.t.Helper()
	<-time.After(time.Minute)
	d.mustRun("channel create checkout --services order,payment")
	answer, want := "pause", exit.Failed
	if accepts {
		answer, want = "promote", exit.OK
	}
	ctx, interrupt := context.WithCancel(d.t.Context())
	defer interrupt()
	code, output := d.execute(ctx, "apply release.yaml "+strings.Join(flags, " "), nil, func() {
		if rec := d.storedRelease(); rec != nil && rec.State.Status == record.Waiting {
			if d.mustRun(answer + " checkout"); !accepts {
				interrupt()
			}
		}
	})
	if code != want {
		d.t.Fatalf("apply: exit %d, want %d\n%s", code, want, output)
	}
}

func (d *testCLI) editStoredRelease(old, replacement string) {
	err := store.New(d.backend).Edit(d.t.Context(), catalog.Release+"checkout", func(text string) (string, error) {
		return strings.ReplaceAll(text, old, replacement), nil
	})
	if err != nil {
		d.t.Fatal(err)
	}
}

const quickAcceptance = "ramp: {steps: []}\nverify: {manual: true}\n"

// The jobs of the examples run on a host that has only the repository.
func TestPipelinesRollBackOnAFreshHost(t *testing.T) {
	tier.Slow(t)
	file, github, gitlab := readExample(t, "release.yaml"), readExample(t, "github-actions.yml"), readExample(t, "gitlab-ci.yml")
	file = regexp.MustCompile(`(?m)^(ramp|verify):.*\n`).ReplaceAllString(file, "") + quickAcceptance
	expand := strings.NewReplacer("$VERSION", "4f2a9c1", "${ALLOW_ABORTED:-false}", "false", `"`, "", "web=", "payment=").Replace
	for name, c := range map[string]struct{ pipeline, command, notify, templated string }{
		"GitHub":             {github, "./deploy.sh", "", ""},
		"GitLab with a chat": {gitlab, "./deploy.sh", "notify: [{urlFromEnv: CHAT_URL, events: [finished]}]\n", ""},
		"a template with the version in the command": {github, "./deploy.sh registry.example @VERSION@ v1 -n shop", "", "release: \"@VERSION@\"\n"},
	} {
		t.Run(name, func(t *testing.T) {
			withCLI(t, func(t *testing.T, d *testCLI) {
				t.Setenv("CHAT_URL", "http://chat.example/robot")
				servers := newFakeServers(t)
				repository := map[string]string{"deploy.sh": deployScript, "release.yaml": strings.Replace(file, "./deploy.sh", c.command, 1) + c.notify + c.templated}
				onFreshHost(t, map[string]string{"deploy.sh": deployScript, "release.yaml": strings.ReplaceAll(repository["release.yaml"], "@VERSION@", "4f2a9c1")})
				d.applyUntilAcceptance(true, expand(regexp.MustCompile(`exec bluegreen apply release.yaml (.*)`).FindStringSubmatch(c.pipeline)[1]))

				onFreshHost(t, repository)
				job := regexp.MustCompile(`exec bluegreen (rollback checkout "\$VERSION" --fail-fast.*)`).FindStringSubmatch(c.pipeline)[1]
				d.expectExecution(expand(job), nil, exit.OK, "rolled back")
				if got := strings.Count(servers.chat, `"event":"finished"`); c.notify != "" && got != 2 {
					t.Errorf("the chat has got %d ends, want those of the release and of its rollback", got)
				}
			})
		})
	}
}

func TestRollbackNextToATemplateNeedsItsVariables(t *testing.T) {
	filled := strings.Replace(scriptedPlan, "./deploy.sh", "./deploy.sh live", 1)
	template := strings.NewReplacer(" live", " $STAGE", "channel: checkout", "channel: ${CHANNEL}").Replace(filled)
	withCLI(t, func(t *testing.T, d *testCLI) {
		onFreshHost(t, map[string]string{"deploy.sh": deployScript, "release.yaml": filled})
		d.applyUntilAcceptance(true)

		onFreshHost(t, map[string]string{"deploy.sh": deployScript, "plan.tmpl": template})
		t.Setenv("CHANNEL", "checkout")
		t.Setenv("STAGE", "")
		d.expectExecution("rollback checkout", nil, exit.Refused,
			`"plan.tmpl" has it, but the stored plan has another text in place of $STAGE: that variable is empty or not set here`, "set the variables of the template")
		t.Setenv("STAGE", "live")
		d.expectExecution("rollback checkout", nil, exit.OK, "rolled back")
	})
}

// Version 0.9.0 has stored plans with credentials, and its hosts remember no commands.
func TestStoredPlanWithACredentialRollsBackOnAFreshHost(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		const command = "DB_PASSWORD=hunter2 ./deploy.sh"
		text, servers := scriptedPlan+"notify: [{url: 'http://chat.example/robot', events: [finished]}]\n", newFakeServers(t)
		onFreshHost(t, map[string]string{"deploy.sh": deployScript, "release.yaml": text})
		d.applyUntilAcceptance(true)
		d.editStoredRelease("./deploy.sh", command)
		d.editStoredRelease("/robot", "/robot?access_token=abc")

		onFreshHost(t, map[string]string{"deploy.sh": deployScript, "release.yaml": strings.Replace(text, "./deploy.sh", command, 1)})
		d.expectExecution("rollback checkout r1 --fail-fast", nil, exit.OK, "warning: ", "deploy.command contains a credential", "rolled back")
		checkContainsAll(t, servers.requests, "/robot?access_token=abc")
	})
}

func readExample(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile("../../examples/pipeline/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

const scriptedPlan = "apiVersion: bluegreen/v1\nchannel: checkout\nrelease: r1\nfirst: blue\n" + quickAcceptance +
	"deploy: {command: ./deploy.sh, versions: {order: v2, payment: v2}}\ngates: [{name: smoke, command: echo up}]\n"

func withScriptedRelease(t *testing.T, isCompleted bool, test func(*testing.T, *testCLI)) {
	t.Helper()
	withCLI(t, func(t *testing.T, d *testCLI) {
		onFreshHost(t, map[string]string{"deploy.sh": deployScript, "other.sh": deployScript + "touch marker\n", "release.yaml": scriptedPlan})
		d.applyUntilAcceptance(isCompleted)
		if err := os.Remove("release.yaml"); err != nil {
			t.Fatal(err)
		}
		test(t, d)
	})
}

func hasRunOtherScript() bool {
	_, err := os.Stat("marker")
	return err == nil
}

func TestHostThatHasAppliedRollsBackWithoutTheFile(t *testing.T) {
	withScriptedRelease(t, true, func(_ *testing.T, d *testCLI) {
		d.editStoredRelease("echo up", "./other.sh") // a rollback needs no gate
		d.expectExit("status checkout -v", exit.OK, "commands:\n  deploy.command: ./deploy.sh\n  gate smoke: ./other.sh\n")
		d.expectExit("rollback checkout --dry-run", exit.OK, "commands:\n  deploy.command: ./deploy.sh\n")
		d.expectExecution("rollback checkout", nil, exit.OK, "rolled back")
	})
}

func TestRollbackExecutesAnEditedCommandOnlyIfItIsAccepted(t *testing.T) {
	tier.Slow(t)
	const shown = "was not given:\n  deploy.command: ./other.sh\n"
	for name, accept := range map[string]func(*testCLI){
		"on a terminal": func(d *testCLI) { d.expectExecution("rollback checkout", strings.NewReader("yes\n"), exit.OK, shown) },
		"by the flag":   func(d *testCLI) { d.expectExecution("rollback checkout --accept-commands", nil, exit.OK, shown) },
		"by a file": func(d *testCLI) {
			d.expectExecution("rollback checkout --plan "+writePlanFile(d.t, strings.Replace(scriptedPlan, "deploy.sh", "other.sh", 1)), nil, exit.OK)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withScriptedRelease(t, true, func(t *testing.T, d *testCLI) {
				d.editStoredRelease("./deploy.sh", "./other.sh")
				d.expectExit("rollback checkout --dry-run --accept-commands", exit.OK, shown)
				d.expectExit("rollback checkout --dry-run", exit.Refused, shown)
				d.expectExecution("rollback checkout", nil, exit.Refused, shown, "nothing was changed", "--accept-commands")
				d.expectExecution("rollback checkout", strings.NewReader("no\n"), exit.Refused, shown, "type yes or no")
				if hasRunOtherScript() || d.storedRelease().State.Status != record.Completed {
					t.Fatal("the rollback has begun without a yes")
				}
				if accept(d); !hasRunOtherScript() {
					t.Error("the accepted command has not run")
				}
			})
		})
	}
}

// abortedAnswer answers yes if the release is aborted at the time of the question.
type abortedAnswer struct{ cli *testCLI }

func (a abortedAnswer) Read(p []byte) (int, error) {
	if a.cli.storedRelease().State.Status != record.Aborted {
		return 0, io.EOF
	}
	return copy(p, "yes\n"), nil
}

func TestRollbackShiftsTheTrafficBeforeItAsks(t *testing.T) {
	withScriptedRelease(t, false, func(_ *testing.T, d *testCLI) {
		d.editStoredRelease("./deploy.sh", "./other.sh")
		d.expectExecution("rollback checkout", abortedAnswer{d}, exit.OK, "rolled back")
	})
	withScriptedRelease(t, false, func(_ *testing.T, d *testCLI) {
		d.editStoredRelease("./deploy.sh", "./other.sh")
		d.expectExecution("rollback checkout", nil, exit.NeedsOperator, "all traffic is on the old code")
	})
}

func TestRunWaitsAtAnEditedDeployment(t *testing.T) {
	withScriptedRelease(t, false, func(t *testing.T, d *testCLI) {
		d.editStoredRelease("./deploy.sh", "./other.sh")
		waiting := d.runInBackground("run checkout")
		d.mustRun("resume checkout")
		d.mustRun("promote checkout")
		<-time.After(20 * time.Minute) // longer than the timeout of a deployment
		d.expectExit("status checkout", exit.ReleaseRunning, "was not given the command of deploy.command")
		if hasRunOtherScript() {
			t.Fatal("the runner has executed the edited command")
		}
		d.expectExecution("run checkout", strings.NewReader("yes\n"), exit.OK, "deploy.command: ./other.sh")
		checkContainsAll(t, <-waiting, "exit 0", "deploy.command: ./other.sh", "this runner executes none of them")
	})
}

// An interrupted rollback has deployed the old code to one colour. A host without the deployment gives it the users.
func TestRollbackWithoutItsDeploymentShiftsUsersToRestoredCode(t *testing.T) {
	tier.Slow(t)
	withScriptedRelease(t, true, func(t *testing.T, d *testCLI) {
		runUntil := func(isReached func(*record.Record) bool) (output string) {
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			_, output = d.execute(ctx, "rollback checkout", nil, func() {
				if isReached(d.storedRelease()) {
					interrupt()
				}
			})
			return output
		}
		runUntil(func(*record.Record) bool { return d.OfColor(sdk.Blue)[0].Version != d.OfColor(sdk.Green)[0].Version })
		onFreshHost(t, nil)
		output := runUntil(func(rec *record.Record) bool { return time.Since(rec.Since) > 5*time.Minute })
		doc, err := store.New(d.backend).Document(t.Context(), "checkout")
		if checkContainsAll(t, output, "deploy.command: ./deploy.sh", "was not given the command of deploy.command"); err != nil {
			t.Fatal(err)
		}
		for _, color := range sdk.Colors {
			if version := d.OfColor(color)[0].Version; (doc.Share.Of(color) > 0) != (version == "v1") {
				t.Errorf("%s has version %s and share %d, want all users on v1\n%s", color, version, doc.Share.Of(color), output)
			}
		}
	})
}
