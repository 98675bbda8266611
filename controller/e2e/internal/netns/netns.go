//go:build linux

// Package netns runs each test in a network namespace that has only a loopback interface. Fixed
// ports do not collide there, and no server can be reached from outside.
package netns

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
)

// envInsideNamespace marks the process that runs in the namespace.
const envInsideNamespace = "BLUEGREEN_NETNS_INSIDE"

// IsInside reports whether [RunEachTest] has started this process.
func IsInside() bool { return os.Getenv(envInsideNamespace) != "" }

// RunEachTest runs each selected test of this binary in a process and a network namespace of its own, and returns the
// highest exit code. The flag -parallel limits the number of processes. Call it in TestMain, instead of m.Run.
func RunEachTest() (code int, err error) {
	flag.Parse()
	value := func(name string) any { return flag.Lookup("test." + name).Value.(flag.Getter).Get() }
	pattern, subtests, _ := strings.Cut(value("run").(string), "/")
	var names strings.Builder
	if code, err = rerun(&names, "-test.list="+cmp.Or(pattern, ".")); err != nil {
		return 0, err
	}
	if code != 0 {
		return code, fmt.Errorf("failed to list the tests that match -run %q in a network namespace: %s", pattern, &names)
	}
	var (
		mu      sync.Mutex
		running sync.WaitGroup
	)
	slots := make(chan struct{}, value("parallel").(int))
	for name := range strings.FieldsSeq(names.String()) {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			var output strings.Builder
			testCode, testErr := rerun(&output, slices.Concat(os.Args[1:], []string{"-test.run=^" + name + "$/" + subtests})...)
			mu.Lock()
			defer mu.Unlock()
			fmt.Fprint(os.Stdout, strings.TrimSuffix(output.String(), "PASS\n"))
			code, err = max(code, testCode), errors.Join(err, testErr)
		})
	}
	running.Wait()
	return code, err
}

// rerun runs this program again in a new network namespace and returns its exit code. Without root
// privileges it also creates a user namespace, in which the user is root.
func rerun(output io.Writer, args ...string) (int, error) {
	exe, err := os.Executable()
	if err != nil {
		return 0, err
	}
	attr := &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL}
	if os.Geteuid() != 0 {
		attr.Cloneflags |= syscall.CLONE_NEWUSER
		attr.UidMappings = []syscall.SysProcIDMap{{HostID: os.Geteuid(), Size: 1}}
		attr.GidMappings = []syscall.SysProcIDMap{{HostID: os.Getegid(), Size: 1}}
	}
	// The kernel kills the child when the thread that started it ends.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	cmd := exec.Command(exe, args...) //nolint:gosec // a program that the test has chosen
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = output, output, attr
	cmd.Env = append(os.Environ(), envInsideNamespace+"=1")
	err = cmd.Run()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return max(exit.ExitCode(), 1), nil
	}
	if err != nil {
		return 0, fmt.Errorf("failed to create a network namespace: %w; run as root, or allow user namespaces", err)
	}
	return 0, nil
}

// EnableLoopback activates the loopback interface, which is down in a new namespace. It also gives it the
// addresses of pods and Services, because Kubernetes refuses 127.0.0.0/8 in endpoints.
func EnableLoopback() error {
	cmd := exec.Command("ip", "-batch", "-")
	cmd.Stdin = strings.NewReader("link set lo up\naddress add 10.244.255.254/16 dev lo\nroute add 10.96.0.0/16 dev lo src 10.244.255.254\n")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("failed to enable the loopback interface: %w: %s", err, out)
	}
	return nil
}
