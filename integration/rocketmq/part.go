package rocketmq

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/internal/proc"
)

// host is the address on which both programs listen.
const host = "127.0.0.1"

// Lines that the programs print when they have started.
const (
	startedLine      = "boot success"
	startedProxyLine = "rocketmq-proxy startup successfully" // the last line of a broker with a proxy
)

// logbackNoise is part of each line about the configuration of logging. There are about 200 such
// lines at a start.
const logbackNoise = "|-INFO in "

// stopGrace is how long a program may take to stop before it is killed.
const stopGrace = 30 * time.Second

// Part is one of the two programs: the name server or the broker. Its methods may be called
// concurrently. Start, Stop, Restart and Kill of the same part wait for each other.
type Part struct {
	server *Server
	name   string // for messages
	folder string // below the server's home directory
	port   int

	mu      sync.Mutex // serializes Start, Stop, Restart and Kill
	closed  bool
	current sync.RWMutex // guards process
	process *proc.Process
}

func newPart(s *Server, name, folder string) *Part {
	return &Part{server: s, name: name, folder: folder}
}

// Addr returns the address of the part, such as "127.0.0.1:10911". It never changes.
func (p *Part) Addr() string { return net.JoinHostPort(host, strconv.Itoa(p.port)) }

// Done returns a channel that is closed when the current process has ended for any reason, or if
// there was none yet. Start and Restart start a new process with a new channel.
func (p *Part) Done() <-chan struct{} {
	if now := p.now(); now != nil {
		return now.Done()
	}
	ended := make(chan struct{})
	close(ended)
	return ended
}

// PID returns the ID of the current process, or of the last one after its end.
func (p *Part) PID() int {
	if now := p.now(); now != nil {
		return now.PID()
	}
	return 0
}

// Running reports whether the part has a running process.
func (p *Part) Running() bool {
	select {
	case <-p.Done():
		return false
	default:
		return true
	}
}

// Start starts the part with its existing data if it is not running. If the other part is running,
// it returns when messages are delivered. Otherwise it returns when the part reports that it has
// started.
func (p *Part) Start(ctx context.Context) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.start(ctx)
}

// Stop stops the part and waits for its end. Its data and its port remain for Start.
func (p *Part) Stop() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if now := p.now(); now != nil {
		now.Stop(stopGrace)
	}
}

// Kill kills the part, like a crash. Its data and its port remain for Start.
func (p *Part) Kill() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if now := p.now(); now != nil {
		now.Kill()
	}
}

// Restart stops the part if it is running, and starts it again.
func (p *Part) Restart(ctx context.Context) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if now := p.now(); now != nil {
		now.Stop(stopGrace)
	}
	return p.start(ctx)
}

// Logs returns the last lines of the part's output and of its log.
func (p *Part) Logs(lines int) string {
	var text strings.Builder
	text.WriteString(p.name + ", stdout:\n")
	if now := p.now(); now != nil {
		for line := range strings.Lines(now.Tail(1000)) {
			if !strings.Contains(line, logbackNoise) {
				text.WriteString(line)
			}
		}
	}
	return text.String() + "\n" + tailOf(p.logFile(), lines)
}

// home returns the directory of the part.
func (p *Part) home() string { return filepath.Join(p.server.home, p.folder) }

// logFile returns the path of the part's log. Both parts use the same class path, so the name
// server uses the logging configuration of the broker, which has no separate file for it.
func (p *Part) logFile() string {
	name := "broker.log"
	if p == p.server.names {
		name = "broker_default.log"
	}
	return filepath.Join(p.home(), "logs", "rocketmqlogs", name)
}

// close ends the part permanently.
func (p *Part) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	if now := p.now(); now != nil {
		now.Kill()
	}
}

// hasProxy reports whether the process of the part also contains the proxy.
func (p *Part) hasProxy() bool { return p == p.server.broker && p.server.proxy != 0 }

func (p *Part) now() *proc.Process {
	p.current.RLock()
	defer p.current.RUnlock()
	return p.process
}

// start starts the process and waits until it serves.
func (p *Part) start(ctx context.Context) error {
	if p.closed {
		return errors.New("rocketmq: start of the " + p.name + " after the server's Stop")
	}
	if p.Running() {
		return nil
	}
	if p.server.files == nil {
		return errors.New("rocketmq: start of the " + p.name + " of a server that other tests use as well; take RunT")
	}
	ctx, cancel := context.WithTimeout(ctx, p.server.opts.StartTimeout)
	defer cancel()
	process, err := proc.Start(proc.Config{
		Path: p.server.files.Java, Args: p.javaArgs(), Dir: p.home(), Output: p.server.opts.Output,
		Env: append([]string{"ROCKETMQ_HOME=" + p.home(), "NAMESRV_ADDR=" + p.server.names.Addr()}, p.server.opts.Env...),
	})
	if err != nil {
		return fmt.Errorf("rocketmq: %s: %w", p.name, err)
	}
	p.current.Lock()
	p.process = process
	p.current.Unlock()
	line := startedLine
	if p.hasProxy() {
		line = startedProxyLine
	}
	if _, err := process.WaitLine(ctx, line); err != nil {
		return fmt.Errorf("rocketmq: %s: %w\n%s", p.name, err, p.Logs(40))
	}
	if !p.server.names.Running() || !p.server.broker.Running() {
		return nil
	}
	if p == p.server.names {
		_ = p.server.SetPermission(ctx, readAndWrite) // otherwise the broker registers up to 10 s later
	}
	if err := p.server.awaitMessage(ctx); err != nil {
		return fmt.Errorf("rocketmq: the %s runs but messages do not come through: %w\n%s", p.name, err, p.server.Logs(40))
	}
	return nil
}
