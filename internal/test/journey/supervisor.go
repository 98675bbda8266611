package journey

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// restartDelay is RestartSec of the manual's unit.
const restartDelay = 5 * time.Second

// javaTerminatedCode is the exit code of a JVM that has stopped in order after SIGTERM.
const javaTerminatedCode = 128 + int(syscall.SIGTERM)

// supervisor runs services as systemd does with the unit of the manual.
type supervisor struct {
	machine *machine
	units   []*unit
	// firstRestart is the duration of the first restart since it was set to 0.
	firstRestart atomic.Int64
}

func newSupervisor(m *machine) *supervisor {
	s := &supervisor{machine: m}
	server := httptest.NewServer(s)
	m.t.Cleanup(server.Close)
	m.env = append(m.env, script.EnvSupervisor+"="+server.URL)
	return s
}

// add starts a process with the old version.
func (s *supervisor) add(role script.Role, color, host string) *unit {
	u := &unit{machine: s.machine, role: role, color: color, host: host, address: freeport.Addr(s.machine.t), stop: func() {}}
	s.units = append(s.units, u)
	s.machine.write(u.name(), versionPrefix+Old)
	u.restart()
	s.machine.t.Cleanup(u.halt)
	return u
}

// ServeHTTP carries out `systemctl restart UNIT...` and `systemctl stop UNIT...` on all hosts.
func (s *supervisor) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.FormValue("arg") == "stop" {
		forEachAtOnce(s.find(r.Form["arg"][1:]...), (*unit).halt)
		return
	}
	if r.Form.Get("arg") != "restart" {
		http.Error(w, "the supervisor can only restart and stop units", http.StatusBadRequest)
		return
	}
	began := time.Now()
	forEachAtOnce(s.find(r.Form["arg"][1:]...), (*unit).restart)
	s.firstRestart.CompareAndSwap(0, int64(time.Since(began)))
}

// find returns the units with these names, on all hosts.
func (s *supervisor) find(names ...string) []*unit {
	return slices.DeleteFunc(slices.Clone(s.units), func(u *unit) bool { return !slices.Contains(names, u.name()) })
}

func forEachAtOnce(units []*unit, action func(*unit)) {
	var all sync.WaitGroup
	for _, u := range units {
		all.Go(func() { action(u) })
	}
	all.Wait()
}

// versionPrefix begins the file that the deployment script writes for a unit.
const versionPrefix = "BLUE_GREEN_VERSION="

// unit keeps one process running.
type unit struct {
	machine        *machine
	role           script.Role
	color, address string
	lane           string
	host           string                 // "": this machine
	version        atomic.Value           // of the last start; "": it does not run
	nacosAddress   atomic.Pointer[string] // of its next process; nil: that of the machine
	isCrashing     atomic.Bool
	starts         atomic.Int64 // on request

	mu   sync.Mutex
	stop func()
}

func (u *unit) name() string { return u.role.Name + "@" + u.color + u.lane }

func (u *unit) restart() {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.stop()
	// A restart after a crash keeps this version. Otherwise it could start the next version just before
	// the deployment stops it, when the process does not handle signals yet.
	text, err := os.ReadFile(u.machine.path(u.name()))
	if err != nil {
		u.machine.t.Error(err)
		return
	}
	version := strings.TrimSpace(strings.TrimPrefix(string(text), versionPrefix))
	u.version.Store(version)
	u.starts.Add(1)
	ctx, cancel := context.WithCancel(u.machine.t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		for u.runOnce(ctx, version); pause.For(ctx, restartDelay); {
			u.runOnce(ctx, version)
		}
	})
	u.stop = func() { cancel(); running.Wait() }
}

func (u *unit) halt() {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.stop()
	u.version.Store("")
}

// crashAndRestart is like restart, with SIGKILL.
func (u *unit) crashAndRestart() {
	u.isCrashing.Store(true)
	defer u.isCrashing.Store(false)
	u.restart()
}

// runOnce runs the process until it ends. Code without a fault must end only on request, with exit code 0.
func (u *unit) runOnce(ctx context.Context, version string) {
	m, role := u.machine, u.role
	role.FaultFiles = []string{m.path(faultFile(role.Name, version)), m.path(faultFile(u.name(), u.host))}
	cmd := m.command(ctx, programOf(role, version))
	if u.host != "" {
		wrapper := onHost(ctx, u.host, cmd.Path)
		cmd.Path, cmd.Args = wrapper.Path, wrapper.Args
	}
	if m.isCrowded {
		wrapper := exec.CommandContext(ctx, "nice", append([]string{"-n", "10"}, cmd.Args...)...)
		cmd.Path, cmd.Args = wrapper.Path, wrapper.Args
	}
	cmd.Env = append(cmd.Env, roleVariable(role), versionPrefix+version, "BLUE_GREEN_COLOR="+u.color, "BLUE_GREEN_SERVICE="+role.Name,
		"LISTEN="+u.address, "NAME="+role.Name+"/"+version, "BLUE_GREEN_INTENDED="+role.Intends, "BLUE_GREEN_LANE="+u.lane)
	if address := u.nacosAddress.Load(); address != nil {
		cmd.Env = append(cmd.Env, nacosAddressPrefix+*address)
	}
	cmd.Cancel = func() error {
		if m.t.Context().Err() != nil || u.isCrashing.Load() {
			return cmd.Process.Kill()
		}
		return cmd.Process.Signal(syscall.SIGTERM)
	}
	if _, err := cmd.StdinPipe(); err != nil { // the process ends with its input, if the test is killed
		m.t.Error(err)
		return
	}
	code := m.runLogged(cmd, u.host+u.name())
	if _, err := os.Stat(role.FaultFiles[0]); err == nil || m.t.Context().Err() != nil || u.isCrashing.Load() {
		return
	}
	if role.IsJava && code == javaTerminatedCode {
		code = 0
	}
	if code != 0 || ctx.Err() == nil {
		m.t.Errorf("%s %s ended with exit code %d; want 0, and only after SIGTERM", u.name(), version, code)
	}
}

func programOf(role script.Role, version string) string {
	if version == Old && role.OldProgram != "" {
		return role.OldProgram
	}
	return cmp.Or(role.Program, "service")
}

// onHost returns a command that runs a program under another host name. It needs Linux.
func onHost(ctx context.Context, host, program string) *exec.Cmd {
	return exec.CommandContext(ctx, "unshare", "--map-root-user", "--uts", "sh", "-c", `hostname "$0" && exec "$1"`, host, program)
}

// faultFile names the file with the fault of a service in a version, or of a unit on a host.
func faultFile(subject, place string) string { return subject + "-" + place + ".fault" }

func roleVariable(role script.Role) string {
	text, _ := json.Marshal(role) // it has only strings
	return script.EnvRole + "=" + string(text)
}
