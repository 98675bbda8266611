// Package zookeeper starts and stops a real ZooKeeper server for tests. It runs in standalone mode,
// from artifacts with fixed versions and checksums. The start takes about a second, and the server
// needs 60 MB of memory.
//
//	func TestMain(m *testing.M) { os.Exit(loopback.Main(m, zookeeper.Prepare)) }
package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/internal/javabundle"
	"github.com/bluegreen-go/bluegreen/integration/internal/proc"
	"github.com/bluegreen-go/bluegreen/integration/loopback"
)

// Options configures a server. The zero value is a server on 127.0.0.1.
type Options struct {
	// Port is the port for clients. The default is 2181.
	Port int
	// Space, if set, is the network in which the server runs. The server listens on all its
	// addresses. Host must be an address at which this process can reach it.
	Space *loopback.Space
	// Host is the address at which this process reaches the server. The default is 127.0.0.1.
	Host string
	// Tick is the server's time unit. The default is 500 ms. The timeout of a session is between 2
	// and 20 ticks.
	Tick time.Duration
	// Output, if set, receives the output of the server.
	Output io.Writer
}

// Server is a running ZooKeeper. Its methods may be called concurrently.
type Server struct {
	opts      Options
	homeDir   string
	javaFiles *javabundle.Resolved

	mu      sync.Mutex // serializes Stop, Kill and Restart
	process *proc.Process
}

const (
	startTimeout    = 5 * time.Minute // a second is normal, but a busy machine is slow
	stopGracePeriod = 5 * time.Second
)

// Start starts a server and returns when it answers. Stop must be called at the end; the end of ctx
// does not stop the server. If this machine lacks Java or Maven, the error is a
// *javabundle.MissingError.
func Start(ctx context.Context, opts Options) (*Server, error) {
	if opts.Port == 0 {
		opts.Port = 2181
	}
	if opts.Host == "" {
		opts.Host = "127.0.0.1"
	}
	if opts.Tick == 0 {
		opts.Tick = 500 * time.Millisecond
	}
	files, err := javaBundle().Resolve(ctx)
	if err != nil {
		return nil, err
	}
	home, err := os.MkdirTemp("", "bluegreen-zookeeper-")
	if err != nil {
		return nil, fmt.Errorf("zookeeper: %w", err)
	}
	s := &Server{opts: opts, homeDir: home, javaFiles: files}
	if err := errors.Join(os.WriteFile(s.configPath(), []byte(s.configText()), 0o600), s.launch(ctx)); err != nil {
		s.Stop()
		return nil, fmt.Errorf("zookeeper: %w", err)
	}
	return s, nil
}

// Addr returns the address for clients, such as "127.0.0.1:2181".
func (s *Server) Addr() string { return net.JoinHostPort(s.opts.Host, strconv.Itoa(s.opts.Port)) }

func (s *Server) configPath() string { return filepath.Join(s.homeDir, "zoo.cfg") }

func (s *Server) configText() string {
	listen := s.opts.Host
	if s.opts.Space != nil {
		listen = "0.0.0.0"
	}
	return fmt.Sprintf(`tickTime=%d
dataDir=%s
clientPort=%d
clientPortAddress=%s
admin.enableServer=false
maxClientCnxns=0
forceSync=no
4lw.commands.whitelist=srvr
`, s.opts.Tick.Milliseconds(), filepath.Join(s.homeDir, "data"), s.opts.Port, listen)
}

// launch starts the process and waits until it answers.
func (s *Server) launch(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	cfg := proc.Config{
		Path: s.javaFiles.JavaPath, Dir: s.homeDir, Output: s.opts.Output,
		Args: javabundle.JVMFlags(
			"-Xmx128m",
			"-cp", s.javaFiles.ClassPath(), "org.apache.zookeeper.server.ZooKeeperServerMain", s.configPath(),
		),
	}
	if s.opts.Space != nil {
		cfg.EnterNamespace = s.opts.Space.Enter
	}
	p, err := proc.Start(cfg)
	if err != nil {
		return err
	}
	s.process = p
	for {
		err := s.probeReadiness(ctx)
		if err == nil {
			return nil
		}
		select {
		case <-p.Done():
			return fmt.Errorf("the server exited (%w) before it became ready; last output:\n%s", p.Err(), p.Tail(40))
		case <-ctx.Done():
			return fmt.Errorf("the server did not become ready: %w; last output:\n%s", err, p.Tail(40))
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// probeReadiness sends a request to the server, because the server listens before it can serve.
func (s *Server) probeReadiness(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	c, err := (&net.Dialer{}).DialContext(ctx, "tcp", s.Addr())
	if err != nil {
		return err
	}
	defer c.Close()
	_ = c.SetDeadline(time.Now().Add(time.Second))
	if _, err := c.Write([]byte("srvr")); err != nil {
		return err
	}
	answer, err := io.ReadAll(c)
	if err == nil && !strings.Contains(string(answer), "Mode: ") {
		err = fmt.Errorf("unexpected response to the srvr command: %q", answer)
	}
	return err
}

// Kill kills the server, like a crash. Its data remains for Restart.
func (s *Server) Kill() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.process != nil {
		s.process.Kill()
	}
}

// Restart stops the server and starts it again with the same port and data.
func (s *Server) Restart(ctx context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.process.Stop(stopGracePeriod)
	return s.launch(ctx)
}

// Stop kills the server and deletes its data. It may be called twice.
func (s *Server) Stop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.process != nil {
		s.process.Kill()
	}
	_ = os.RemoveAll(s.homeDir)
}

// Logs returns the last lines of the server's output.
func (s *Server) Logs(lines int) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.process == nil {
		return ""
	}
	return s.process.Tail(lines)
}
