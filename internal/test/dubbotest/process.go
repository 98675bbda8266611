package dubbotest

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
	"github.com/bluegreen-go/bluegreen/internal/test/procattr"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Node is a node that runs in a separate process.
type Node struct {
	t              testing.TB
	Cfg            Config
	cmd            *exec.Cmd
	stdin          io.WriteCloser
	mu             sync.Mutex
	lastCommandID  int
	pendingAnswers map[int]chan answer
	exited         chan struct{} // closed when the process has ended
	stderr         logBuffer

	stdout logBuffer // standard output, which contains the log of dubbo-go
}

// logBuffer is a buffer that can be read while the process writes to it.
type logBuffer struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (b *logBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.Write(p)
}

func (b *logBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.String()
}

// waitLimit is the timeout for operations that take seconds, with a margin for a busy machine.
const waitLimit = 3 * time.Minute

// Start starts a node and waits until it is ready. The node is killed when the test ends.
func Start(t testing.TB, cfg Config) *Node {
	t.Helper()
	n := Spawn(t, cfg)
	n.AwaitReady()
	return n
}

// Spawn starts a node without waiting until it is ready. Its connections to Nacos have the labels
// app_app and app_color.
func Spawn(t testing.TB, cfg Config) *Node {
	t.Helper()
	if cfg.Dir == "" {
		cfg.Dir = t.TempDir()
	}
	for _, iface := range cfg.Provide {
		switch dubbo := strings.HasPrefix(iface, dubboProtocolPrefix); {
		case dubbo && cfg.DubboPort == 0:
			cfg.DubboPort = freeport.New(t)
		case !dubbo && cfg.Port == 0:
			cfg.Port = freeport.New(t)
		}
	}
	raw, err := json.Marshal(cfg)
	if err != nil {
		t.Fatal(err)
	}
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	n := &Node{t: t, Cfg: cfg, cmd: exec.Command(exe), pendingAnswers: map[int]chan answer{0: make(chan answer, 1)}, exited: make(chan struct{})}
	n.cmd.Env = append(os.Environ(), EnvNode+"="+string(raw),
		sdk.EnvColor+"="+cfg.Color, sdk.EnvLane+"="+cfg.Lane, sdk.EnvVersion+"="+cfg.Version, sdk.EnvService+"="+cfg.Service,
		"nacos_app_conn_labels=app="+cfg.App+",color="+cfg.Color, "OTEL_BSP_SCHEDULE_DELAY=50")
	n.cmd.Env = slices.Concat(n.cmd.Env, cfg.startEnvironment(), cfg.Env)
	n.cmd.Dir = cfg.Dir
	n.cmd.Stderr = &n.stderr
	n.cmd.SysProcAttr = procattr.DieWithParent()
	if n.stdin, err = n.cmd.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	out, err := n.cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := n.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go n.readAnswers(out)
	t.Cleanup(func() {
		n.Kill()
		if t.Failed() {
			t.Logf("node %s %s: %s%s", cfg.App, cfg.Color, logTail(n.stderr.String()), logTail(n.stdout.String()))
		}
	})
	return n
}

func logTail(s string) string {
	if len(s) > 4000 {
		return "…" + s[len(s)-4000:]
	}
	return s
}

func (n *Node) readAnswers(out io.Reader) {
	lines := bufio.NewScanner(out)
	lines.Buffer(nil, 16<<20)
	for lines.Scan() {
		var a answer
		if json.Unmarshal(lines.Bytes(), &a) != nil {
			_, _ = fmt.Fprintln(&n.stdout, lines.Text())
			continue
		}
		n.mu.Lock()
		ch := n.pendingAnswers[a.ID]
		delete(n.pendingAnswers, a.ID)
		n.mu.Unlock()
		if ch != nil {
			ch <- a
		}
	}
	_ = n.cmd.Wait()
	close(n.exited)
}

// AwaitReady waits until the node serves and has subscribed.
func (n *Node) AwaitReady() {
	n.t.Helper()
	n.mu.Lock()
	ch := n.pendingAnswers[0]
	n.mu.Unlock()
	if ch == nil {
		return
	}
	n.awaitAnswer(ch, "start", waitLimit)
}

func (n *Node) awaitAnswer(ch chan answer, what string, limit time.Duration) answer {
	n.t.Helper()
	select {
	case a := <-ch:
		return a
	case <-n.exited:
		n.t.Fatalf("%s: node %s %s has ended: %s", what, n.Cfg.App, n.Cfg.Color, logTail(n.stderr.String()))
	case <-time.After(limit):
		n.t.Fatalf("timed out after %v waiting for node %s %s to answer %s: %s", limit, n.Cfg.App, n.Cfg.Color, what, logTail(n.stderr.String()))
	}
	return answer{}
}

func (n *Node) runCommand(c command) answer {
	n.t.Helper()
	return n.awaitAnswer(n.send(c), c.Op, waitLimit)
}

// send sends a command and returns a channel for its answer.
func (n *Node) send(c command) chan answer {
	n.t.Helper()
	ch := make(chan answer, 1)
	n.mu.Lock()
	n.lastCommandID++
	c.ID = n.lastCommandID
	n.pendingAnswers[c.ID] = ch
	raw, err := json.Marshal(c)
	if err == nil {
		_, err = fmt.Fprintf(n.stdin, "%s\n", raw)
	}
	n.mu.Unlock()
	if err != nil {
		n.t.Fatalf("%s: node %s %s: %v: %s", c.Op, n.Cfg.App, n.Cfg.Color, err, logTail(n.stderr.String()))
	}
	return ch
}

// Result counts the replies and errors of calls, by their text.
type Result struct{ Replies, Errors map[string]int }

// Call makes calls to an interface. Each call belongs to a separate request.
func (n *Node) Call(iface, arg string, times, parallel int) Result {
	n.t.Helper()
	a := n.runCommand(command{Op: "call", Iface: iface, Arg: arg, Count: times, Parallel: parallel})
	return Result{a.Replies, a.Errors}
}

// CallInOneRequest makes calls to an interface that all belong to one request.
func (n *Node) CallInOneRequest(iface, arg string, times, parallel int) Result {
	n.t.Helper()
	a := n.runCommand(command{Op: "call", Iface: iface, Arg: arg, Count: times, Parallel: parallel, IsOneRequest: true})
	return Result{a.Replies, a.Errors}
}

// Load makes calls to an interface one after the other, and returns their cost. With asOne, all
// calls belong to one request and carry its decisions. Otherwise each call is the root of a
// separate request. A failed call fails the test.
func (n *Node) Load(iface string, times int, asOne bool) Load {
	n.t.Helper()
	a := n.runCommand(command{Op: "load", Iface: iface, Count: times, IsOneRequest: asOne})
	if a.Load == nil {
		n.t.Fatalf("load on node %s: %s", n.Cfg.App, a.Error)
	}
	return *a.Load
}

// Usage returns the resources that the node has used so far.
func (n *Node) Usage() Usage {
	n.t.Helper()
	a := n.runCommand(command{Op: "usage"})
	if a.Usage == nil {
		n.t.Fatalf("usage of node %s: %s", n.Cfg.App, a.Error)
	}
	return *a.Usage
}

// CallUntilColor makes the node send calls, each in a separate request, until streak consecutive calls were
// answered by the colour. wait returns the time at which the first of these calls started. It must
// be called by the goroutine of the test.
func (n *Node) CallUntilColor(iface, color string, streak int) (wait func() time.Time) {
	n.t.Helper()
	type heard struct {
		answer
		at time.Time
	}
	from, to := n.send(command{Op: "follow", Iface: iface, Arg: color, Count: streak}), make(chan heard, 1)
	go func() {
		select {
		case a := <-from:
			to <- heard{a, time.Now()}
		case <-n.exited:
			to <- heard{answer{Error: "the node has ended"}, time.Now()}
		}
	}()
	return func() time.Time {
		n.t.Helper()
		h := <-to
		if h.Error != "" {
			n.t.Fatalf("node %s failed to follow the rules: %s", n.Cfg.App, h.Error)
		}
		return h.at.Add(-h.Elapsed)
	}
}

// State returns the current report of the node's SDK.
func (n *Node) State() sdk.Report {
	n.t.Helper()
	a := n.runCommand(command{Op: "state"})
	if a.State == nil {
		n.t.Fatal(a.Error)
	}
	return *a.State
}

// Naming returns the state of the node's registrations.
func (n *Node) Naming() registry.Status {
	n.t.Helper()
	a := n.runCommand(command{Op: "naming"})
	if a.Naming == nil {
		n.t.Fatal(a.Error)
	}
	return *a.Naming
}

// Stop shuts the node down cleanly and waits until it has ended.
func (n *Node) Stop() {
	n.t.Helper()
	_ = n.stdin.Close()
	select {
	case <-n.exited:
	case <-time.After(waitLimit):
		n.t.Fatalf("timed out after %v waiting for node %s %s to stop: %s", waitLimit, n.Cfg.App, n.Cfg.Color, logTail(n.stderr.String()))
	}
	if code := n.cmd.ProcessState.ExitCode(); code != 0 {
		n.t.Errorf("node %s %s: exit code %d: %s", n.Cfg.App, n.Cfg.Color, code, logTail(n.stderr.String()))
	}
}

// Signal sends a signal to the node.
func (n *Node) Signal(s os.Signal) { _ = n.cmd.Process.Signal(s) }

// Kill kills the node and waits until it has ended.
func (n *Node) Kill() {
	_ = n.cmd.Process.Kill()
	<-n.exited
}

// Exited returns a channel that is closed when the process has ended.
func (n *Node) Exited() <-chan struct{} { return n.exited }

// ExitCode waits for the process to end and returns its exit code.
func (n *Node) ExitCode() int {
	n.t.Helper()
	select {
	case <-n.exited:
	case <-time.After(waitLimit):
		n.t.Fatalf("timed out after %v waiting for node %s %s to exit: %s", waitLimit, n.Cfg.App, n.Cfg.Color, logTail(n.stderr.String()))
	}
	return n.cmd.ProcessState.ExitCode()
}

// Log returns the standard error output of the node.
func (n *Node) Log() string { return n.stderr.String() }
