package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// fastWaitFlags contains flags for a release on loopback.
const fastWaitFlags = " --settle 100ms --quiet 300ms --poll 100ms --timeout 30s"

// testCluster is a devstack with an active release. It has an order process of each colour and a gateway.
type testCluster struct {
	t              *testing.T
	srv            *devstack.Server
	orderProcesses map[string]*sdk.Client // by boot id
}

func newTestCluster(t *testing.T) *testCluster {
	t.Helper()
	f := &testCluster{t, devstack.RunT(t), map[string]*sdk.Client{}}
	f.mustRun("settings --jitter-max 0s")
	for _, c := range sdk.Colors {
		f.startOrderProcess(c)
	}
	f.startProcess("gateway", sdk.Neutral)
	f.mustRun("channel create checkout --services order")
	f.mustRun("wait checkout" + fastWaitFlags)
	f.mustRun("activate checkout --settle 100ms --poll 100ms --timeout 30s")
	return f
}

// startOrderProcess starts another order process.
func (f *testCluster) startOrderProcess(c sdk.Color) {
	f.t.Helper()
	client := f.startProcess("order", c)
	f.orderProcesses[client.Identity().Boot] = client
}

// startProcess starts a process that reports over Nacos.
func (f *testCluster) startProcess(service string, c sdk.Color) *sdk.Client {
	f.t.Helper()
	return startProcessWithSource(f.t, f.srv.Addr(), rulestest.SourceOf(f.srv), sdk.Identity{Service: service, Color: c})
}

func (f *testCluster) run(line string) (code int, stdout, stderr string) {
	var out, errs bytes.Buffer
	began := time.Now()
	code = cli.Run(f.t.Context(), cli.Environment{Out: &out, Err: &errs}, append(strings.Fields(line), "--nacos", f.srv.Addr()))
	f.t.Logf("%s  %s", time.Since(began).Round(time.Millisecond), line)
	return code, out.String(), errs.String()
}

func (f *testCluster) mustRun(line string) string {
	f.t.Helper()
	code, out, errs := f.run(line)
	if code != exit.OK {
		f.t.Fatalf("bluegreen %s: exit %d\n%s%s", line, code, out, errs)
	}
	return out
}

func (f *testCluster) expectExit(line string, want int, words ...string) {
	f.t.Helper()
	code, out, errs := f.run(line)
	if code != want {
		f.t.Errorf("bluegreen %s: exit %d, want %d\n%s%s", line, code, want, out, errs)
	}
	for _, w := range words {
		if !strings.Contains(out+errs, w) {
			f.t.Errorf("bluegreen %s: want %q in\n%s%s", line, w, out, errs)
		}
	}
}

// runScript runs a script of examples/pipeline in a folder, with this test binary as bluegreen. limit
// is the timeout for draining.
func (f *testCluster) runScript(dir, limit, name string, args ...string) (code int, said string) {
	f.t.Helper()
	self, err := os.Executable()
	if err != nil {
		f.t.Fatal(err)
	}
	wrapper := fmt.Sprintf("#!/bin/sh\n%s=1 exec %q \"$@\"\n", actAsCommandEnv, self)
	if err := os.WriteFile(filepath.Join(dir, "bluegreen"), []byte(wrapper), 0o700); err != nil {
		f.t.Fatal(err)
	}
	cmd := exec.CommandContext(f.t.Context(), "../../examples/pipeline/"+name, args...)
	cmd.Env = append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"), "BLUE_GREEN_NACOS_ADDR="+f.srv.Addr(), "DRAIN_LIMIT="+limit, "FOLLOW_LIMIT="+eventually.Limit.String(), "BATCH_LIMIT="+eventually.Limit.String())
	out, err := cmd.CombinedOutput()
	if failed, ok := errors.AsType[*exec.ExitError](err); ok {
		code = failed.ExitCode()
	} else if err != nil {
		f.t.Fatal(err)
	}
	return code, string(out)
}

// runDeployScript runs examples/pipeline/deploy.sh.
func (f *testCluster) runDeployScript(limit string) (code int, said, evidence string, deployed bool) {
	f.t.Helper()
	dir := f.t.TempDir()
	mark, proof := filepath.Join(dir, "deployed"), filepath.Join(dir, "evidence.json")
	code, said = f.runScript(dir, limit, "deploy.sh", "checkout", "blue", proof, "touch", mark)
	raw, _ := os.ReadFile(proof)
	_, err := os.Stat(mark)
	return code, said, string(raw), err == nil
}

// The pipeline step deploys only after the colour is certified.
func TestPipelineStep(t *testing.T) {
	tier.Processes(t)
	runInOwnProcess(t, testPipelineStep)
}

func testPipelineStep(t *testing.T) {
	f := newTestCluster(t)
	code, said, evidence, deployed := f.runDeployScript("500ms")
	if code != exit.NotDrained || deployed || !strings.Contains(evidence, "blue is full") || !strings.Contains(said, "nothing was deployed") {
		t.Errorf("before the close: exit %d, deployed %v\n%s", code, deployed, said)
	}
	type end struct {
		code           int
		said, evidence string
		deployed       bool
	}
	done := make(chan end)
	go func() {
		var e end
		e.code, e.said, e.evidence, e.deployed = f.runDeployScript("60s")
		done <- e
	}()
	f.mustRun("close checkout blue" + fastWaitFlags)
	e := <-done
	var cert store.Certificate
	if err := json.Unmarshal([]byte(e.evidence), &cert); err != nil || e.code != exit.OK || !e.deployed || !cert.Drained || len(cert.Roster) != 3 {
		t.Errorf("exit %d, deployed %v, %v\n%s\n%s", e.code, e.deployed, err, e.evidence, e.said)
	}
}

// If a process still serves but its reports do not arrive, its state is unknown. No command issues
// a certificate until an operator declares the process dead.
func TestProcessCutOffFromNacosBlocksDrain(t *testing.T) {
	tier.Processes(t)
	runInOwnProcess(t, testProcessCutOffFromNacosBlocksDrain)
}

func testProcessCutOffFromNacosBlocksDrain(t *testing.T) {
	f := newTestCluster(t)
	f.mustRun("agent list checkout")
	if f.srv.ExcludeClient(func(c devstack.Conn) bool { return c.Publishes(agentServiceName("gateway")) }) == 0 {
		t.Fatal("nobody was cut off")
	}
	const short = " --settle 100ms --quiet 300ms --poll 100ms --timeout 1s"
	f.expectExit("close checkout blue"+short, exit.Blocked, "gateway/neutral", "missing", "unknown until an operator declares")
	var list agentList
	if err := json.Unmarshal([]byte(f.mustRun("agent list checkout -o json")), &list); err != nil || len(list.Missing) != 1 {
		t.Fatalf("%+v, %v", list, err)
	}
	f.expectExit("wait --drained --channel checkout --color blue"+short, exit.NotDrained, "gateway/neutral", "missing")
	f.mustRun("agent dead checkout " + list.Missing[0].Boot + " --reason node-7-is-off")
	var cert store.Certificate
	err := json.Unmarshal([]byte(f.mustRun("close checkout blue -o json"+fastWaitFlags)), &cert)
	f.srv.Readmit() // so that the process can shut down cleanly
	if err != nil || !cert.Drained || len(cert.Dead) != 1 || cert.Dead[0].Reason != "node-7-is-off" {
		t.Errorf("%+v, %v", cert, err)
	}
}

func agentServiceName(service string) string { return "agent." + service }

// If a process does not get the new rules, close stops before the colour changes.
func TestProcessAtOldRevisionBlocksClose(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		d.mustRun("activate checkout")
		stuck := d.Clients["boot0"].State()
		if err := d.Clients["boot0"].Shutdown(t.Context()); err != nil {
			t.Fatal(err)
		}
		d.backend.PutAgent(stuck)
		d.expectExit("close checkout blue --timeout 5s", exit.Blocked, "order/blue", "behind at revision")
		var st store.Status
		if err := json.Unmarshal([]byte(d.mustRun("get checkout -o json")), &st); err != nil || st.Channel.Stage.Blue != sdk.Full {
			t.Errorf("blue is %v, %v; want it in still", st.Channel.Stage.Blue, err)
		}
	})
}

// If two operators drain a colour at the same time, each of them succeeds or gets a conflict.
// Afterwards there is one certificate.
func TestConcurrentCloseYieldsOneCertificate(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		d.mustRun("activate checkout")
		codes := make(chan int, 2)
		for range 2 {
			go func() {
				code, _, _ := d.run("close checkout blue")
				codes <- code
			}()
		}
		for range 2 {
			if code := <-codes; code != exit.OK && code != exit.Conflict {
				t.Errorf("exit %d", code)
			}
		}
		d.mustRun("close checkout blue")
		d.mustRun("wait --drained --channel checkout --color blue")
	})
}
