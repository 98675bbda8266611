package settings

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
)

// platformEnv contains the URL at which the deployment script asks the test to restart a colour.
const platformEnv = "BLUEGREEN_SETTINGS_PLATFORM"

func requestDeployment(ctx context.Context, platform string) error {
	return get(ctx, http.DefaultClient, platform+"/"+os.Getenv("BLUE_GREEN_COLOR"))
}

// shop runs the processes and the commands of one row.
type shop struct {
	t       *testing.T
	dir     string
	env     []string
	service service

	mu        sync.Mutex
	processes map[string]*exec.Cmd // by colour; "" is the entry
}

func newShop(t *testing.T, env []string, s service) *shop {
	dir := t.TempDir()
	p := &shop{t: t, dir: dir, service: s, processes: map[string]*exec.Cmd{}}
	platform := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := p.deploy(strings.TrimPrefix(r.URL.Path, "/"), "v2"); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	}))
	p.env = append([]string{"PATH=" + os.Getenv("PATH"), "HOME=" + dir, "TMPDIR=" + dir, "BLUE_GREEN_AUTHOR=operator", platformEnv + "=" + platform.URL}, env...)
	t.Cleanup(func() {
		platform.Close()
		for color, process := range p.processes {
			_ = process.Process.Kill()
			_ = process.Wait()
			if t.Failed() {
				lines := strings.Split(p.read(color+".log"), "\n")
				t.Logf("last log lines of %q:\n%s", color, strings.Join(lines[max(0, len(lines)-25):], "\n"))
			}
		}
	})
	return p
}

// deploy replaces the process of a colour. Without a colour, it starts the entry.
func (p *shop) deploy(color, version string) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if old := p.processes[color]; old != nil {
		_ = old.Process.Signal(syscall.SIGTERM)
		_ = old.Wait()
	}
	s := p.service
	if s.Name, s.Addr = "order", freeport.Addr(p.t); color == "" {
		s.Name = "gateway"
	}
	text, err := json.Marshal(s)
	if err != nil {
		return err
	}
	log, err := os.OpenFile(filepath.Join(p.dir, color+".log"), os.O_APPEND|os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := exec.CommandContext(context.Background(), executable(p.t))
	cmd.Dir, cmd.Stdout, cmd.Stderr = p.dir, log, log
	cmd.Env = slices.Concat(p.env, []string{serviceEnv + "=" + string(text), "BLUE_GREEN_COLOR=" + color, "BLUE_GREEN_VERSION=" + version})
	if err := cmd.Start(); err != nil {
		return err
	}
	p.processes[color] = cmd
	return nil
}

func executable(t *testing.T) string {
	path, err := os.Executable()
	if err != nil {
		t.Error(err)
	}
	return path
}

// try runs the command, and returns its output.
func (p *shop) try(line string) (string, error) {
	path, err := command.Path()
	if err != nil {
		return "", err
	}
	cmd := exec.CommandContext(p.t.Context(), path, strings.Fields(line)...)
	cmd.Dir, cmd.Env = p.dir, p.env
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("bluegreen %s: %w\n%s", line, err, out)
	}
	return string(out), err
}

func (p *shop) run(line string) string {
	p.t.Helper()
	out, err := p.try(line)
	must(p.t, err)
	return out
}

func (p *shop) read(file string) string {
	text, _ := os.ReadFile(filepath.Join(p.dir, file)) // a missing file is empty
	return string(text)
}

func (p *shop) write(file, text string) {
	p.t.Helper()
	must(p.t, os.WriteFile(filepath.Join(p.dir, file), []byte(text), 0o600))
}

// ledger is the sum of the lines of the processes.
type ledger struct {
	sent, unhandled, inTwoGroups int
	byGroup                      map[string]int // handled messages
}

func (p *shop) readLedger() ledger {
	events, l := map[string][]string{}, ledger{byGroup: map[string]int{}}
	for line := range strings.Lines(p.read(ledgerFile)) {
		if id, event, _ := strings.Cut(strings.TrimSpace(line), " "); strings.HasSuffix(line, "\n") && !slices.Contains(events[id], event) {
			events[id] = append(events[id], event)
		}
	}
	for _, all := range events {
		groups := slices.DeleteFunc(slices.Clone(all), func(event string) bool { return event == "sent" })
		l.sent += len(all) - len(groups)
		switch len(groups) {
		case 0:
			l.unhandled++
		case 1:
			l.byGroup[groups[0]]++
		default:
			l.inTwoGroups++
		}
	}
	return l
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
