// Package elasticjob runs real ElasticJob servers in Java and reads the log of their runs. The
// servers do not use this module. The tests show how package internal/job/elasticjob controls them.
package elasticjob

import (
	"bufio"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/internal/javabundle"
	"github.com/bluegreen-go/bluegreen/integration/internal/proc"
	"github.com/bluegreen-go/bluegreen/integration/loopback"
)

// Version is the version of ElasticJob.
const Version = "3.0.4"

//go:embed pom.xml
var mavenPOM []byte

//go:embed artifacts.sha256
var jarChecksums []byte

//go:embed java/Node.java
var javaSource []byte

func javaBundle() javabundle.Bundle {
	return javabundle.Bundle{
		Name: "elasticjob-" + Version, POM: mavenPOM, Checksums: jarChecksums,
		Sources: map[string][]byte{"bluegreen/integration/Node.java": javaSource},
	}
}

// Prepare resolves and checks ElasticJob's artifacts (14 MB, once per machine). Pass it to
// loopback.Main.
func Prepare(ctx context.Context) error {
	_, err := javaBundle().Resolve(ctx)
	return err
}

// startTimeout is the maximum time until a server has scheduled its jobs.
const startTimeout = 5 * time.Minute

// Cluster is the common configuration of several servers.
type Cluster struct {
	// ZooKeeper is the address of ZooKeeper for the servers.
	ZooKeeper string
	// Namespace is the namespace of the jobs. Digest contains its user and password, or is empty.
	Namespace, Digest string
	// Session is the session timeout, which is how long the session of a dead server remains.
	Session time.Duration
	// Jobs are separated by semicolons. Each has the form "name,items,cron", followed by options
	// with commas: failover, blind (without marks for its runs).
	Jobs string
	// Space is the network in which the servers run.
	Space *loopback.Space

	dir string
}

// Node is a running server. Its methods may be called concurrently.
type Node struct {
	IP string

	process *proc.Process
	stdin   *os.File // the writing end
}

// New returns a cluster without servers. If the machine has no JDK or Maven, it skips the test, or
// fails it with BLUEGREEN_REQUIRE_REAL=1.
func New(t testing.TB, c Cluster) *Cluster {
	t.Helper()
	if _, err := javaBundle().Resolve(t.Context()); err != nil {
		if _, missing := errors.AsType[*javabundle.MissingError](err); missing {
			Unavailable(t, err)
		}
		t.Fatalf("ElasticJob: %v", err)
	}
	c.dir = t.TempDir()
	return &c
}

// Unavailable skips a test because this machine lacks a requirement, or fails it with
// BLUEGREEN_REQUIRE_REAL=1.
func Unavailable(t testing.TB, err error) {
	t.Helper()
	if javabundle.IsSkipForbidden() {
		t.Fatalf("ElasticJob: %v", err)
	}
	t.Skipf("ELASTICJOB NOT TESTED: %v\n(install the missing requirement and run `go test` in the integration directory again; set %s=1 to fail instead of skipping)", err, javabundle.ForbidSkipEnv)
}

// Run starts a server with the address of the network interface, and returns when its jobs are
// scheduled. The server is stopped when the test ends.
func (c *Cluster) Run(t testing.TB, device, ip string) *Node {
	t.Helper()
	n := c.Launch(t, device, ip)
	n.Ready(t)
	return n
}

// Launch is like Run, but does not wait.
func (c *Cluster) Launch(t testing.TB, device, ip string) *Node {
	t.Helper()
	n := &Node{IP: ip}
	if err := n.launch(t.Context(), c, device); err != nil {
		t.Fatalf("failed to start the ElasticJob server %s: %v", ip, err)
	}
	t.Cleanup(n.Stop)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("last log lines of the ElasticJob server %s:\n%s", ip, n.process.Tail(25))
		}
	})
	return n
}

func (n *Node) launch(ctx context.Context, c *Cluster, device string) error {
	files, err := javaBundle().Resolve(ctx)
	if err != nil {
		return err
	}
	childIn, in, err := os.Pipe()
	if err != nil {
		return err
	}
	defer childIn.Close()
	n.stdin = in
	args := javabundle.JVMFlags(
		"-Xmx96m",
		"-Delasticjob.preferred.network.interface="+device, "-Delasticjob.preferred.network.ip="+n.IP,
	)
	for name, value := range map[string]string{
		"zookeeper": c.ZooKeeper, "namespace": c.Namespace, "digest": c.Digest, "jobs": c.Jobs, "dir": c.dir,
		"session": fmt.Sprint(c.Session.Milliseconds()),
	} {
		args = append(args, "-Dbluegreen."+name+"="+value)
	}
	n.process, err = proc.Start(proc.Config{
		Path: files.JavaPath, Args: append(args, "-cp", files.ClassPath(), "bluegreen.integration.Node"),
		Dir: c.dir, Stdin: childIn, EnterNamespace: c.Space.Enter,
	})
	return err
}

// Ready waits until the server has scheduled its jobs.
func (n *Node) Ready(t testing.TB) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), startTimeout)
	defer cancel()
	if _, err := n.process.WaitLine(ctx, "node is ready"); err != nil {
		t.Fatalf("the ElasticJob server %s did not become ready: %v", n.IP, err)
	}
}

// Kill kills the server, like a crash.
func (n *Node) Kill() { n.process.Kill() }

// Stop stops the server. It may be called twice.
func (n *Node) Stop() {
	_ = n.stdin.Close()
	n.process.Stop(5 * time.Second)
}

// Pause suspends the server until resume is called.
func (n *Node) Pause() (resume func()) {
	_ = n.process.Signal(syscall.SIGSTOP)
	return func() { _ = n.process.Signal(syscall.SIGCONT) }
}

func (c *Cluster) blockRunsFile(job, ip string) string {
	return filepath.Join(c.dir, "hold."+job+"."+ip)
}

// Hold makes the runs of a job on a server continue until Let is called.
func (c *Cluster) Hold(t testing.TB, job, ip string) {
	t.Helper()
	if err := os.WriteFile(c.blockRunsFile(job, ip), nil, 0o600); err != nil {
		t.Fatal(err)
	}
}

// Let ends the runs that Hold has prolonged.
func (c *Cluster) Let(t testing.TB, job, ip string) {
	t.Helper()
	if err := os.Remove(c.blockRunsFile(job, ip)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
}

// Line is one line of the servers' log.
type Line struct {
	At    time.Time
	Start bool // false for the end of a run
	Job   string
	Item  int
	IP    string
	PID   int
}

// Log returns all runs so far.
func (c *Cluster) Log(t testing.TB) (lines []Line) {
	t.Helper()
	f, err := os.Open(filepath.Join(c.dir, "runs.log"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	in := bufio.NewReader(f)
	for {
		text, err := in.ReadString('\n')
		if errors.Is(err, io.EOF) {
			return lines // a line without a line end is not complete yet
		}
		if err != nil {
			t.Fatal(err)
		}
		var l Line
		var at int64
		var what string
		if _, err := fmt.Fscan(strings.NewReader(text), &at, &what, &l.Job, &l.Item, &l.IP, &l.PID); err != nil {
			t.Fatalf("failed to parse log line %q: %v", text, err)
		}
		l.At, l.Start = time.UnixMilli(at), what == "start"
		lines = append(lines, l)
	}
}
