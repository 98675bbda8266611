// Package meters registers the metrics of all parts of a process with all meters. Parts and meters
// can be added in any order.
package meters

import (
	"context"
	"errors"
	"sync"

	"go.opentelemetry.io/otel/metric"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Register registers instruments with a meter.
type Register func(metric.Meter) (metric.Registration, error)

// Set contains the metrics of a process. Its methods may be called concurrently.
type Set struct {
	log interface{ Warn(string, ...any) }

	mu            sync.Mutex
	meters        []metric.Meter
	parts         []Register
	registrations []metric.Registration
}

type key struct{}

// Of returns the set of the process that the client belongs to.
func Of(client *sdk.Client) *Set {
	isNew := false
	s := client.Shared(key{}, func() any {
		isNew = true
		return &Set{log: client.Logger()}
	}).(*Set)
	if isNew {
		client.OnShutdown(sdk.StopClients, "metrics", s.stop)
	}
	return s
}

// Use registers all parts with a meter, including parts that are added later.
func (s *Set) Use(meter metric.Meter) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.meters = append(s.meters, meter)
	var errs []error
	for _, p := range s.parts {
		errs = append(errs, s.register(meter, p))
	}
	return errors.Join(errs...)
}

// Add adds a part. If a meter refuses its instruments, Add logs a warning.
func (s *Set) Add(part Register) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.parts = append(s.parts, part)
	for _, m := range s.meters {
		if err := s.register(m, part); err != nil {
			s.log.Warn("bluegreen: metrics are missing", "error", err)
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

func (s *Set) stop(context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var errs []error
	for _, r := range s.registrations {
		errs = append(errs, r.Unregister())
	}
	s.meters, s.registrations = nil, nil
	return errors.Join(errs...)
}
