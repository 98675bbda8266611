package growth

import (
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// cost is what a program has needed.
type cost struct {
	cpu                   time.Duration
	requests, connections int64 // to Nacos
}

// program runs the command against a company.
type program struct {
	*company

	path, dir string
	token     string // of a viewer of the panel
}

// buildCommand returns the path of the built command.
func buildCommand(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "bluegreen")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-C", "../..", "-o", path, "./cmd/bluegreen").CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	return path
}

func newProgram(t *testing.T, path string, c *company) *program {
	t.Helper()
	p := &program{company: c, path: path, dir: t.TempDir()}
	must(t, os.WriteFile(filepath.Join(p.dir, "plan.yaml"), []byte(planOf("team-0")), 0o600))
	var hint strings.Builder
	cmd := p.command(t, "token ann")
	cmd.Stderr = &hint
	line, err := cmd.Output()
	must(t, err)
	must(t, os.WriteFile(filepath.Join(p.dir, "tokens"), line, 0o600))
	p.token = slices.MaxFunc(strings.Fields(hint.String()), func(a, b string) int { return len(a) - len(b) }) // the secret is the longest word
	return p
}

func (p *program) command(t *testing.T, line string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), p.path, strings.Fields(line)...)
	cmd.Dir, cmd.Env = p.dir, []string{"HOME=" + p.dir, "PATH=" + os.Getenv("PATH"), "BLUE_GREEN_NACOS_ADDR=" + p.server.Addr()}
	return cmd
}

// measure calls use, which returns its CPU time, and adds what Nacos has received meanwhile.
func (p *program) measure(use func() time.Duration) cost {
	requests, connections := p.requests.Load(), p.connections.Load()
	return cost{use(), p.requests.Load() - requests, p.connections.Load() - connections}
}

// exitInProgress is the exit code of status during a release.
const exitInProgress = 9

// run measures a command that ends by itself.
func (p *program) run(t *testing.T, line string) cost {
	t.Helper()
	cmd := p.command(t, line)
	return p.measure(func() time.Duration {
		if out, err := cmd.CombinedOutput(); err != nil && cmd.ProcessState.ExitCode() != exitInProgress {
			t.Fatalf("bluegreen %s: %v\n%s", line, err, out)
		}
		return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	})
}

// server is a command that serves HTTP.
type server struct {
	*program

	cmd *exec.Cmd
	url string
}

// serve starts a server, and loads a path once. The caller stops the server.
func (p *program) serve(t *testing.T, line, path string) *server {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	must(t, l.Close())
	s := &server{p, p.command(t, line+" --listen "+l.Addr().String()), "http://" + l.Addr().String() + path}
	must(t, s.cmd.Start())
	await(t, s.url, func() bool {
		_, err := s.load(t)
		return err == nil
	})
	return s
}

func (s *server) stop() {
	_ = s.cmd.Process.Signal(os.Interrupt)
	_ = s.cmd.Wait() // the measurement is over
}

func (s *server) load(t *testing.T) (string, error) {
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, s.url, http.NoBody)
	must(t, err)
	request.Header.Set("Authorization", "Bearer "+s.token)
	response, err := http.DefaultTransport.RoundTrip(request) // a redirect to the sign-in must fail
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		err = errors.New(response.Status)
	}
	return string(body), err
}

// loadAfter measures a pause and a load of the path. On a busy machine, the server may reach its time limit and leave
// out a part. loadAfter then measures again.
func (s *server) loadAfter(t *testing.T, pause time.Duration, isComplete func(body string) bool) (c cost) {
	t.Helper()
	await(t, "a complete response of "+s.url, func() (isDone bool) {
		c = s.measure(func() time.Duration {
			before := s.cpuTime(t)
			time.Sleep(pause) // real clock: the exporter reuses a reading for some seconds
			body, err := s.load(t)
			isDone = err == nil && isComplete(body)
			return s.cpuTime(t) - before
		})
		return isDone
	})
	return c
}

// cpuTime reads the CPU clock of the process, as clock_getcpuclockid(3) does. /proc has only steps of 10 ms.
func (s *server) cpuTime(t *testing.T) time.Duration {
	t.Helper()
	const schedulerClock = 2
	var used unix.Timespec
	must(t, unix.ClockGettime(int32(^s.cmd.Process.Pid<<3|schedulerClock), &used))
	return time.Duration(used.Nano())
}
