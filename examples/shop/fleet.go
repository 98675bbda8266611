package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// processGroup contains all children of the demo.
type processGroup struct {
	executable       string
	baseSpec         childSpec // common configuration of all children
	onEvent          func(*process, event)
	onUnexpectedExit context.CancelCauseFunc // called when a child ends unexpectedly

	mu       sync.Mutex
	procs    []*process
	nextPort int
}

func newProcessGroup(exe string, base childSpec, on func(*process, event), broken context.CancelCauseFunc) *processGroup {
	return &processGroup{executable: exe, baseSpec: base, onEvent: on, onUnexpectedExit: broken, nextPort: firstPort}
}

// start starts one child on a free port.
func (f *processGroup) start(role, service string, color sdk.Color, version string) (*process, error) {
	spec := f.baseSpec
	spec.Role, spec.Service = role, service
	if role != roleCallerWithoutSDK {
		port, err := f.freePort()
		if err != nil {
			return nil, err
		}
		spec.Port = port
	}
	p, err := startProcess(f.executable, spec, color, version, f.onEvent)
	if err != nil {
		return nil, err
	}
	f.mu.Lock()
	f.procs = append(f.procs, p)
	f.mu.Unlock()
	go func() {
		<-p.done
		if !p.isStopping() {
			f.onUnexpectedExit(p.exitError())
		}
	}()
	return p, nil
}

// startServices starts the processes of all matching services and colours, and waits until they
// serve.
func (f *processGroup) startServices(ctx context.Context, match func(service, sdk.Color) bool, version string) error {
	var started []*process
	for _, s := range services {
		for _, color := range s.colors() {
			if !match(s, color) {
				continue
			}
			for range processesPerColor {
				p, err := f.start(roleService, s.name, color, version)
				if err != nil {
					return err
				}
				started = append(started, p)
			}
			// Each connection logs in, and Nacos hashes the password each time. A small server
			// cannot do this for all processes at once within the clients' timeout.
			if nacosUser == "" {
				continue
			}
			if err := waitReady(ctx, started...); err != nil {
				return err
			}
		}
	}
	return waitReady(ctx, started...)
}

func waitReady(ctx context.Context, procs ...*process) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	for _, p := range procs {
		select {
		case <-p.ready:
		case <-p.done:
			return p.exitError()
		case <-ctx.Done():
			return fmt.Errorf("process %s did not become ready: %w", p.name(), context.Cause(ctx))
		}
	}
	return nil
}

// deploy replaces all processes of one colour of a channel with processes of another version.
func (f *processGroup) deploy(ctx context.Context, channel string, color sdk.Color, version string) error {
	match := func(s service, c sdk.Color) bool { return s.channel == channel && c == color }
	if err := f.stop(func(p *process) bool {
		return p.spec.Role == roleService && slices.ContainsFunc(services, func(s service) bool {
			return s.name == p.spec.Service && match(s, p.color)
		})
	}); err != nil {
		return err
	}
	return f.startServices(ctx, match, version)
}

// stop stops all matching children at the same time and waits for them.
func (f *processGroup) stop(match func(*process) bool) error {
	f.mu.Lock()
	var ending []*process
	f.procs = slices.DeleteFunc(f.procs, func(p *process) bool {
		if match(p) {
			ending = append(ending, p)
			return true
		}
		return false
	})
	f.mu.Unlock()
	errs := make([]error, len(ending))
	var wg sync.WaitGroup
	for i, p := range ending {
		wg.Go(func() { errs[i] = p.stop() })
	}
	wg.Wait()
	// Processes usually fail for the same reason, and each error has many lines.
	switch errs = slices.DeleteFunc(errs, func(err error) bool { return err == nil }); len(errs) {
	case 0:
		return nil
	case 1:
		return errs[0]
	}
	return fmt.Errorf("%d processes did not stop cleanly; first error: %w", len(errs), errs[0])
}

// stopAll stops the callers before the services, so that no call fails. The service that runs the
// job is also a caller.
func (f *processGroup) stopAll() error {
	return errors.Join(
		f.stop(func(p *process) bool { return p.spec.Role != roleService || p.spec.Service == settlementService }),
		f.stop(func(*process) bool { return true }),
	)
}

// list returns the running children.
func (f *processGroup) list() []*process {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.procs)
}

// The ports are below the range that the system uses for outgoing connections. Otherwise such a
// connection could take a port between the check and the child's own listen.
const (
	firstPort = 20200
	lastPort  = 31000
)

// freePort returns an unused loopback port, and a different one on each call.
func (f *processGroup) freePort() (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for ; f.nextPort < lastPort; f.nextPort++ {
		l, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(f.nextPort)))
		if err != nil {
			continue
		}
		f.nextPort++
		return f.nextPort - 1, l.Close()
	}
	return 0, errors.New("no free port")
}
