// Package nacos starts and stops a real Nacos server for tests. The server runs in standalone mode
// on the loopback interface, from artifacts with fixed versions and checksums.
//
// In a test, Shared returns one server for each test binary, and RunT starts a separate one:
//
//	func TestMain(m *testing.M) { os.Exit(loopback.Main(m, nacos.Prepare)) }
//
//	func TestSomething(t *testing.T) {
//		addr := nacos.Shared(t).Addr()
//		…
//	}
//
// The start takes about ten seconds and 450 MB of memory.
package nacos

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

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/integration/internal/javabundle"
	"github.com/bluegreen-go/bluegreen/integration/internal/proc"
	"github.com/bluegreen-go/bluegreen/integration/loopback"
	"github.com/bluegreen-go/bluegreen/internal/test/login"
)

// Options configures a server. The zero value is suitable for most tests.
type Options struct {
	// Port is the HTTP port. The gRPC port is 1000 higher; the servers of a cluster also use the
	// ports 1001 above and 1000 below. 0 means 8848 if these four ports are free, and any free
	// block otherwise.
	Port int
	// HeapMB is the size of the Java heap in megabytes. The default is 512.
	HeapMB int
	// Properties are added to the server's application.properties.
	Properties map[string]string
	// RateLimits, if set, makes the server throttle requests.
	RateLimits *RateLimits
	// Database, if set, replaces the embedded storage.
	Database *MySQL
	// Space, if set, is the network in which the server runs. The server listens on all its
	// addresses. Host must be an address at which this process can reach it.
	Space *loopback.Space
	// Host is the address at which this process reaches the server. The default is 127.0.0.1.
	Host string
	// Members, if set, contains the addresses of all servers in the cluster, including this one;
	// see StartCluster.
	Members []string
	// clusterSecret is common to all members of a cluster. reservedPort is the reserved port of the
	// next one.
	clusterSecret string
	reservedPort  *portReservation
	isNacos2      bool
	// Launched, if set, runs after each start of the server's process, before the check whether the
	// server serves. If the server requires a login, it creates the first user.
	Launched func(ctx context.Context, s *Server) error
	// Client, if set, changes the client configuration for the check whether the server serves.
	Client func(c *constant.ClientConfig)
	// Output, if set, receives the output of the server.
	Output io.Writer
	// StartTimeout is the time limit of Start and Restart. The default is 10 minutes: ten seconds
	// are normal, but a machine with other tests is slow.
	StartTimeout time.Duration
}

// Server is a running Nacos. Its methods may be called concurrently.
type Server struct {
	opts          Options
	port          int
	reservedPorts io.Closer // of the ports; nil if another process has started the server
	homeDir       string
	javaFiles     *javabundle.Resolved

	mu        sync.Mutex // serializes Stop, Restart and Kill
	process   *proc.Process
	isStopped bool
}

// startedLogLine is the line that the launcher prints when both parts of Nacos run.
const startedLogLine = "BLUEGREEN_NACOS_UP"

// stopGracePeriod is how long a server may take to stop before it is killed.
const stopGracePeriod = 15 * time.Second

// Start starts a server and returns when it serves. This means that a subscriber has received a
// push for a naming change and one for a config change. An open port is not enough, because a wrong
// class path breaks only the pushes. Stop must be called at the end.
//
// If this machine lacks Java or Maven, the error is a *javabundle.MissingError. RunT and Shared
// then skip the test.
func Start(ctx context.Context, opts Options) (*Server, error) {
	s, err := prepareServer(ctx, opts)
	if err != nil {
		return nil, err
	}
	if err := s.launch(ctx); err != nil {
		s.Stop()
		return nil, err
	}
	return s, nil
}

// prepareServer creates the home directory of a server.
func prepareServer(ctx context.Context, opts Options) (*Server, error) {
	if login.IsRequired && opts.Launched == nil {
		opts = opts.WithLogin(5 * time.Hour)
	}
	if opts.HeapMB == 0 {
		opts.HeapMB = 512
	}
	if opts.StartTimeout == 0 {
		opts.StartTimeout = 10 * time.Minute
	}
	bundle := javaBundle()
	if opts.isNacos2 {
		bundle = nacos2Bundle()
	}
	files, err := bundle.Resolve(ctx)
	if err != nil {
		return nil, err
	}
	if opts.Host == "" {
		opts.Host = "127.0.0.1"
	}
	claim, err := opts.reservePort()
	if err != nil {
		return nil, err
	}
	home, err := os.MkdirTemp("", "bluegreen-nacos-")
	if err != nil {
		_ = claim.Close()
		return nil, fmt.Errorf("nacos: %w", err)
	}
	s := &Server{opts: opts, port: claim.port, reservedPorts: claim, homeDir: home, javaFiles: files}
	if err := s.writeConfig(); err != nil {
		s.Stop()
		return nil, fmt.Errorf("nacos: %w", err)
	}
	return s, nil
}

// Addr returns the address for clients, such as "127.0.0.1:8848".
func (s *Server) Addr() string { return net.JoinHostPort(s.Host(), strconv.Itoa(s.port)) }

// Host returns the address without the port.
func (s *Server) Host() string { return s.opts.Host }

// listenHost returns the address on which the server listens.
func (s *Server) listenHost() string {
	if s.opts.Space != nil {
		return "0.0.0.0"
	}
	return s.opts.Host
}

// Port returns the HTTP port. The gRPC port is 1000 higher.
func (s *Server) Port() int { return s.port }

// Home returns the directory with the server's data, logs and configuration. It exists until Stop.
// It is empty for a server that the user runs.
func (s *Server) Home() string { return s.homeDir }

// Done returns a channel that is closed when the current server process has ended for any reason.
// Restart starts a new process with a new channel.
func (s *Server) Done() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.process.Done()
}

// Stop kills the server and deletes its data. It may be called twice.
func (s *Server) Stop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.process != nil {
		s.process.Kill()
	}
	s.isStopped = true
	login.Forget(s.Addr())
	_ = os.RemoveAll(s.homeDir)
	_ = s.reservedPorts.Close()
}

// Kill kills the server, like a crash. Its data and its ports remain for Restart.
func (s *Server) Kill() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.process != nil {
		s.process.Kill()
	}
}

// Signal sends a signal to the server's process. SIGSTOP and SIGCONT simulate a server that hangs.
func (s *Server) Signal(sig os.Signal) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.process.Signal(sig)
}

// Restart stops the server if it is running, and starts it again with the same ports and data. It
// returns when the server serves, as described for Start.
func (s *Server) Restart(ctx context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isStopped {
		return errors.New("nacos: cannot restart the server after Stop")
	}
	if s.reservedPorts == nil {
		return errors.New("nacos: cannot restart a shared server; use RunT to start a separate server")
	}
	s.process.Stop(stopGracePeriod)
	return s.launch(ctx)
}

// Logs returns the last lines of the server's output and of its main log.
func (s *Server) Logs(lines int) string {
	text := "stdout:\n"
	if s.process != nil {
		text += s.process.Tail(lines)
	}
	main, err := os.ReadFile(filepath.Join(s.homeDir, "logs", "nacos.log"))
	if err != nil {
		return text + "\nfailed to read nacos.log: " + err.Error()
	}
	all := strings.Split(strings.TrimRight(string(main), "\n"), "\n")
	return text + "\nnacos.log:\n" + strings.Join(all[max(len(all)-lines, 0):], "\n")
}

// launch starts the process and waits until it serves.
func (s *Server) launch(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, s.opts.StartTimeout)
	defer cancel()
	cfg := proc.Config{Path: s.javaFiles.JavaPath, Args: s.javaArgs(), Dir: s.homeDir, Output: s.opts.Output}
	if s.opts.Space != nil {
		cfg.EnterNamespace = s.opts.Space.Enter
	}
	p, err := proc.Start(cfg)
	if err != nil {
		return fmt.Errorf("nacos: %w", err)
	}
	s.process = p
	if _, err := p.WaitLine(ctx, startedLogLine); err != nil {
		return fmt.Errorf("nacos: %w\n%s", err, s.Logs(40))
	}
	if s.opts.Launched != nil {
		if err := s.opts.Launched(ctx, s); err != nil {
			return fmt.Errorf("nacos: %w\n%s", err, s.Logs(40))
		}
	}
	if err := s.awaitProbePushes(ctx); err != nil {
		return fmt.Errorf("nacos: the server started but failed the readiness probe: %w\n%s", err, s.Logs(40))
	}
	return nil
}
