//go:build linux

// Package netns runs a test binary in a network namespace that has only a loopback interface. Fixed
// ports do not collide there, and no server can be reached from outside.
package netns

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"
)

// envInsideNamespace marks the process that runs in the namespace.
const envInsideNamespace = "BLUEGREEN_NETNS_INSIDE"

// IsInside reports whether [Rerun] has started this process.
func IsInside() bool { return os.Getenv(envInsideNamespace) != "" }

// Rerun runs this program again in a new network namespace and returns its exit code. Without root
// privileges it also creates a user namespace, in which the user is root.
func Rerun() (int, error) {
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
	cmd := exec.Command(exe, os.Args[1:]...) //nolint:gosec // a program that the test has chosen
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = os.Stdout, os.Stderr, attr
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

// EnableLoopback activates the loopback interface, which is down in a new namespace.
func EnableLoopback() error {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("failed to enable the loopback interface: %w", err)
	}
	lo, err := unix.NewIfreq("lo")
	if err == nil {
		lo.SetUint16(unix.IFF_UP | unix.IFF_LOOPBACK | unix.IFF_RUNNING)
		err = unix.IoctlIfreq(fd, unix.SIOCSIFFLAGS, lo)
	}
	if err := errors.Join(err, unix.Close(fd)); err != nil {
		return fmt.Errorf("failed to enable the loopback interface: %w", err)
	}
	return nil
}
