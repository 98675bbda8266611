// Package meters registers the metrics of all parts of a process with all meters. Parts and meters
// can be added in any order.
package meters

import (
	"context"
	"errors"
	"log/slog"
	"sync"

	"go.opentelemetry.io/otel/metric"

	"github.com/bluegreen-go/bluegreen/internal/process"
)

// Register registers instruments with a meter.
type Register func(metric.Meter) (metric.Registration, error)

// Set contains the metrics of a process. Its methods may be called concurrently.
type Set struct {
	log *slog.Logger

	mu            sync.Mutex
	meters        []metric.Meter
	registerFuncs []Register
	registrations []metric.Registration
}

// Of returns the set of a process.
func Of(p *process.State) *Set {
	return p.Meters.Get(func() *Set { return &Set{log: p.Logger()} })
}

// Use registers all parts with a meter, including parts that are added later.
func (s *Set) Use(meter metric.Meter) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.meters = append(s.meters, meter)
	var errs []error
	for _, p := range s.registerFuncs {
		errs = append(errs, s.register(meter, p))
	}
	return errors.Join(errs...)
}

// Add adds a part. If a meter refuses its instruments, Add logs a warning.
func (s *Set) Add(part Register) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.registerFuncs = append(s.registerFuncs, part)
	for _, m := range s.meters {
		if err := s.register(m, part); err != nil {
			s.log.Warn("bluegreen: failed to register metrics", "error", err)
		}
	}
}

// register registers one part. The caller must hold s.mu.
func (s *Set) register(meter metric.Meter, part Register) error {
	r, err := part(meter)
	if err == nil {
		s.registrations = append(s.registrations, r)
	}
	return err
}

// Stop unregisters all parts from all meters. Its signature is that of a shutdown hook.
func (s *Set) Stop(context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var errs []error
	for _, r := range s.registrations {
		errs = append(errs, r.Unregister())
	}
	s.meters, s.registrations = nil, nil
	return errors.Join(errs...)
}
