package journey

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/login"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// stopTimeout is TimeoutStopSec of the manual's unit.
const stopTimeout = 30 * time.Second

// machine is the folder and the environment that the processes of one row share.
type machine struct {
	t        *testing.T
	id       string // differs for each row
	dir      string
	programs string
	env      []string

	servers *os.Process // nil if the rows share the servers
	// isCrowded gives the services a lower priority. Otherwise the servers would get as little CPU time as one of
	// dozens of their clients, and would stop answering.
	isCrowded bool
}

func newMachine(t *testing.T, programs string) *machine {
	m := &machine{t: t, id: "j" + rand.Text()[:8], dir: t.TempDir(), programs: programs}
	if logs := os.Getenv(envLogs); logs != "" {
		m.dir = filepath.Join(logs, t.Name(), m.id)
		m.must(os.MkdirAll(m.dir, 0o700))
	}
	m.env = []string{
		"PATH=" + programs + string(os.PathListSeparator) + os.Getenv("PATH"),
		"HOME=" + m.dir, "TMPDIR=" + m.dir, "VERSION_DIR=" + m.dir, "ROCKETMQ_GO_LOG_LEVEL=error",
		"GOMAXPROCS=1", // the idle threads of a hundred processes would keep the machine busy
	}
	if login.IsRequired {
		m.env = append(m.env, "BLUE_GREEN_NACOS_USERNAME="+login.User, "BLUE_GREEN_NACOS_PASSWORD="+login.Password)
	}
	t.Cleanup(m.printLogsAfterFailure)
	return m
}

func (m *machine) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

func (m *machine) path(name string) string { return filepath.Join(m.dir, name) }

// write replaces a file at once, because processes may read it at any time.
func (m *machine) write(name, text string) {
	m.must(os.WriteFile(m.path(name+".new"), []byte(text), 0o600))
	m.must(os.Rename(m.path(name+".new"), m.path(name)))
}

// command returns a command that gets SIGTERM when ctx ends.
func (m *machine) command(ctx context.Context, program string, args ...string) *exec.Cmd {
	if !filepath.IsAbs(program) {
		program = filepath.Join(m.programs, program)
	}
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir, cmd.Env, cmd.WaitDelay = m.dir, slices.Clone(m.env), stopTimeout
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	return cmd
}

// runLogged runs a command and appends its output to a log. It returns the exit code, or -1 if there is none.
func (m *machine) runLogged(cmd *exec.Cmd, name string) int {
	log, err := os.OpenFile(m.path(name+".log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		m.t.Error(err)
		return -1
	}
	defer func() { _ = log.Close() }()
	cmd.Stdout, cmd.Stderr = log, log
	fmt.Fprintln(log, time.Now().Format(time.StampMilli), "started", cmd.Args[1:])
	err = cmd.Run()
	fmt.Fprintln(log, time.Now().Format(time.StampMilli), "ended", cmd.ProcessState, err)
	return cmd.ProcessState.ExitCode()
}

// connect adds the servers to the environment. On shared servers a row has namespaces of its own.
func (m *machine) connect(servers Servers) {
	switch {
	case servers.Nacos == "":
		servers = m.startDevServers()
	case servers.IsRegistryPublic:
		m.env = append(m.env, "BLUE_GREEN_NACOS_NAMESPACE=rules-"+m.id, "BLUE_GREEN_REGISTRY_NAMESPACE=public")
	default:
		m.env = append(m.env, "BLUE_GREEN_NACOS_NAMESPACE=rules-"+m.id, "BLUE_GREEN_REGISTRY_NAMESPACE=services-"+m.id)
	}
	m.env = append(m.env, "BLUE_GREEN_NACOS_ADDR="+servers.Nacos, "NAMESRV_ADDR="+servers.NameServer)
}

func (m *machine) startDevServers() Servers {
	cmd := m.command(m.t.Context(), "bluegreen", "dev", "--addr=", "--panel=", "-o", "json")
	out, err := cmd.StdoutPipe()
	m.must(err)
	m.must(cmd.Start())
	m.t.Cleanup(func() { _ = cmd.Wait() })
	m.servers = cmd.Process
	var addresses struct{ HTTP, RocketMQ string }
	m.must(json.NewDecoder(out).Decode(&addresses))
	return Servers{Nacos: addresses.HTTP, NameServer: addresses.RocketMQ}
}

// freezeServers stops the servers for a time, as a long pause of their host does.
func (m *machine) freezeServers(d time.Duration) {
	signal := func(name string) {
		m.must(exec.CommandContext(m.t.Context(), "sh", "-c", `kill -s "$0" "$1"`, name, strconv.Itoa(m.servers.Pid)).Run())
	}
	signal("STOP")
	defer signal("CONT")
	pause.For(m.t.Context(), d)
}

// stepLimit is the time after which a step of a row counts as stuck.
const stepLimit = 4 * eventually.Limit

// await blocks until check returns nil. It checks once a second, because checks start processes.
func (m *machine) await(what string, check func() error) {
	m.t.Helper()
	for deadline := time.Now().Add(stepLimit); ; time.Sleep(time.Second) {
		err := check()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			m.t.Fatalf("timed out after %v waiting until %s: %v", stepLimit, what, err)
		}
	}
}

func (m *machine) printLogsAfterFailure() {
	if !m.t.Failed() || os.Getenv(envLogs) != "" {
		return
	}
	logs, _ := filepath.Glob(m.path("*.log"))
	for _, name := range logs {
		text, _ := os.ReadFile(name)
		lines := strings.Split(string(text), "\n")
		m.t.Logf("the end of %s:\n%s", filepath.Base(name), strings.Join(lines[max(0, len(lines)-25):], "\n"))
	}
}
