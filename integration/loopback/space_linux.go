package loopback

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"

	"golang.org/x/sys/unix"
)

// NewSpace creates a network that contains only a loopback interface. This needs the ip command,
// and works only under [Main], in the private network of the tests. Otherwise the error wraps
// [ErrNoSpace].
func NewSpace() (*Space, error) {
	if !Private() {
		return nil, fmt.Errorf("%w: the tests run in the host's network instead of a private network", ErrNoSpace)
	}
	if _, err := exec.LookPath("ip"); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoSpace, err)
	}
	inside, err := newNetworkNamespace(nil)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoSpace, err)
	}
	router, err := newNetworkNamespace(map[string]string{
		"ip_forward": "1",
		// During a reset, the router also has the address of the far end. It must still accept
		// packets from there.
		"conf/all/accept_local": "1", "conf/default/accept_local": "1",
		"conf/all/rp_filter": "0", "conf/default/rp_filter": "0",
	})
	if err != nil {
		_ = inside.Close()
		return nil, fmt.Errorf("%w: %w", ErrNoSpace, err)
	}
	return &Space{serverNamespace: inside, routerNamespace: router}, nil
}

// newNetworkNamespace creates a network with the given settings. It exists as long as the returned
// file is open.
func newNetworkNamespace(settings map[string]string) (f *os.File, err error) {
	err = runOnLockedThread(func() (func() error, error) {
		return switchNamespace(func() error { return unix.Unshare(unix.CLONE_NEWNET) })
	}, func() error {
		if err := enableLoopbackInterface(); err != nil {
			return err
		}
		for name, value := range settings {
			if err := os.WriteFile("/proc/sys/net/ipv4/"+name, []byte(value), 0o600); err != nil {
				return err
			}
		}
		f, err = os.Open(threadNamespacePath)
		return err
	})
	return f, err
}

// runInNamespace runs f on a thread in a network; nil stands for the network of the tests.
func runInNamespace(network *os.File, f func() error) error {
	if network == nil {
		return f()
	}
	return runOnLockedThread(func() (func() error, error) { return enterNamespace(network) }, f)
}

// enterNamespace moves the calling thread into a network.
func enterNamespace(network *os.File) (leave func() error, err error) {
	return switchNamespace(func() error { return unix.Setns(int(network.Fd()), unix.CLONE_NEWNET) })
}

const threadNamespacePath = "/proc/thread-self/ns/net"

// switchNamespace changes the network of the calling thread and returns a function that reverts
// this. If the thread could not return, it would have to end. The kernel would then kill all
// children that were started on this thread.
func switchNamespace(change func() error) (back func() error, err error) {
	before, err := os.Open(threadNamespacePath)
	if err != nil {
		return nil, fmt.Errorf("loopback: %w", err)
	}
	if err := change(); err != nil {
		_ = before.Close()
		return nil, fmt.Errorf("loopback: failed to switch the network namespace: %w", err)
	}
	return func() error {
		defer before.Close()
		if err := unix.Setns(int(before.Fd()), unix.CLONE_NEWNET); err != nil {
			return fmt.Errorf("loopback: failed to return to the previous network namespace: %w", err)
		}
		return nil
	}, nil
}

// runOnLockedThread runs f on a separate thread between enter and leave.
func runOnLockedThread(enter func() (leave func() error, err error), f func() error) error {
	done := make(chan error, 1)
	go func() {
		runtime.LockOSThread()
		leave, err := enter()
		if err == nil {
			err = f()
			if back := leave(); back != nil {
				done <- back
				return // keep the thread locked, so that it ends with the goroutine
			}
		}
		runtime.UnlockOSThread()
		done <- err
	}()
	return <-done
}

// runIPCommand runs the ip command in a network.
func runIPCommand(network *os.File, args ...string) error {
	return runInNamespace(network, func() error {
		var out bytes.Buffer
		cmd := exec.Command("ip", args...)
		cmd.Stdout, cmd.Stderr = &out, &out
		if err := cmd.Run(); err != nil {
			return fmt.Errorf("loopback: command `ip %s` failed: %w: %s", strings.Join(args, " "), err, strings.TrimSpace(out.String()))
		}
		return nil
	})
}
