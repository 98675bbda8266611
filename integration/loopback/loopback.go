// Package loopback runs a test binary, with all servers and child processes that it starts, in a
// private network that contains only a loopback interface. Fixed ports therefore cannot collide
// between test binaries, and a server that listens on all interfaces is not reachable from outside.
//
// A test package uses it in TestMain:
//
//	func TestMain(m *testing.M) { os.Exit(loopback.Main(m, nacos.Prepare)) }
package loopback

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/internal/shared"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/login"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
)

// privateNetworkEnv marks the process that runs in the private network.
const privateNetworkEnv = "BLUEGREEN_LOOPBACK_INSIDE"

// Main runs the tests and returns the exit code for os.Exit.
//
// The binary starts itself again in a new network namespace (as root, or in a user namespace) and
// runs the tests there. The prepare functions run before that, outside the private network. Use
// them for steps that need the real network, such as downloading artifacts. Main only prints their
// errors, so code that needs their result must report the error again. Temporary files of the tests
// are deleted at the end, even after a crash. If the machine does not support namespaces, Main
// prints a message and runs the tests without them.
func Main(m interface{ Run() int }, prepare ...func(context.Context) error) int {
	if os.Getenv(privateNetworkEnv) != "" {
		if err := enableLoopbackInterface(); err != nil {
			fmt.Fprintln(os.Stderr, "loopback:", err)
			return 1
		}
		return runTests(m)
	}
	runPrepareFuncs(prepare)
	code, err := reexecInPrivateNetwork()
	if err != nil {
		fmt.Fprintf(os.Stderr, "loopback: NO PRIVATE NETWORK (%v): the tests run in the host's network, where Nacos and RocketMQ each open one port on all interfaces\n", err)
		return runTests(m)
	}
	return code
}

// Shared is like Main, for tests that use only the servers of nacos.Shared and rocketmq.Shared, or
// servers that can use any port. Under cmd/suites, these tests run in the network of the shared
// servers. If [login.ExternalEnv] names a Nacos, they run in the network of the host to reach it.
func Shared(m interface{ Run() int }, prepare ...func(context.Context) error) int {
	if os.Getenv(shared.ServersDirEnv) == "" && login.External == "" {
		return Main(m, prepare...)
	}
	runPrepareFuncs(prepare)
	return runTests(m)
}

func runPrepareFuncs(prepare []func(context.Context) error) {
	for _, p := range prepare {
		if err := p(context.Background()); err != nil {
			fmt.Fprintln(os.Stderr, "loopback: a prepare function failed:", err)
		}
	}
}

// Private reports whether this process runs in a private network.
func Private() bool {
	return os.Getenv(privateNetworkEnv) != "" || os.Getenv(shared.ServersDirEnv) != "" && login.External == ""
}

// Outside returns the environment for a test binary that must create a new private network,
// although this process already runs in one.
func Outside(env []string) []string {
	return slices.DeleteFunc(slices.Clone(env), func(v string) bool { return strings.HasPrefix(v, privateNetworkEnv+"=") })
}

var exitHooks struct {
	sync.Mutex
	funcs []func()
}

// AtExit registers a function that runs after the last test, in the process that has run the tests
// under Main. The functions run in reverse order of their registration.
func AtExit(f func()) {
	exitHooks.Lock()
	defer exitHooks.Unlock()
	exitHooks.funcs = append(exitHooks.funcs, f)
}

// pollInterval is longer than in other tests, because most conditions query a server, a browser or
// another process. More frequent queries take CPU time from the work that the test waits for.
const pollInterval = 50 * time.Millisecond

func runTests(m interface{ Run() int }) int {
	if !soak.On() { // the long form measures times
		eventually.PollInterval = pollInterval
	}
	code := m.Run()
	exitHooks.Lock()
	defer exitHooks.Unlock()
	for _, f := range slices.Backward(exitHooks.funcs) {
		f()
	}
	exitHooks.funcs = nil
	return code
}

// reexecInPrivateNetwork runs this binary again in a new network. An error means that it did not start.
func reexecInPrivateNetwork() (int, error) {
	exe, err := os.Executable()
	if err != nil {
		return 0, err
	}
	attr, err := newNetworkNamespaceAttr()
	if err != nil {
		return 0, err
	}
	// The kernel kills the child when the thread that started it ends.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	cmd := exec.Command(exe, os.Args[1:]...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	tmp, err := os.MkdirTemp("", "bluegreen-test-")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(tmp)
	cmd.Env = append(os.Environ(), privateNetworkEnv+"=1", "TMPDIR="+tmp, shared.ServersDirEnv+"=")
	cmd.SysProcAttr = attr
	// An interrupt is sent to the whole process group, so the child handles it itself. Other
	// signals are sent only to this process, which forwards them.
	signals := make(chan os.Signal, 4)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM, syscall.SIGQUIT)
	defer signal.Stop(signals)
	if err := cmd.Start(); err != nil {
		return 0, err
	}
	done := make(chan struct{})
	forwarded := make(chan struct{})
	go func() {
		defer close(forwarded)
		forwardSignals(signals, cmd.Process, done)
	}()
	err = cmd.Wait()
	close(done)
	<-forwarded
	if code := cmd.ProcessState.ExitCode(); code >= 0 {
		return code, nil
	}
	fmt.Fprintln(os.Stderr, "loopback: the test process was terminated:", err)
	return 1, nil
}

func forwardSignals(signals <-chan os.Signal, child *os.Process, done <-chan struct{}) {
	for {
		select {
		case sig := <-signals:
			if sig != os.Interrupt {
				_ = child.Signal(sig)
			}
		case <-done:
			return
		}
	}
}
