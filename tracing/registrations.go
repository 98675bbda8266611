package tracing

import (
	"reflect"
	"sync"

	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/metric/embedded"
)

// registrations contains one callback for each meter, even if the counters are registered several
// times. With two callbacks, the exported value would be the sum of both.
type registrations struct {
	mu      sync.Mutex
	byMeter *map[metric.Meter]*registration // a pointer, so that [Counters] stays comparable; nil: none yet
}

// registration is a callback with the number of its users.
type registration struct {
	metric.Registration
	refCount int
}

// acquire returns the registration for the meter. For the first user, it calls register to create
// it. The registration ends when the last user calls Unregister.
func (r *registrations) acquire(meter metric.Meter, register func() (metric.Registration, error)) (metric.Registration, error) {
	if !reflect.TypeOf(meter).Comparable() {
		return register()
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byMeter == nil {
		r.byMeter = &map[metric.Meter]*registration{}
	}
	shared := (*r.byMeter)[meter]
	if shared == nil {
		made, err := register()
		if err != nil {
			return nil, err
		}
		shared = &registration{Registration: made}
		(*r.byMeter)[meter] = shared
	}
	shared.refCount++
	return &registrationHandle{unregister: sync.OnceValue(func() error { return r.release(meter, shared) })}, nil
}

func (r *registrations) release(meter metric.Meter, shared *registration) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if shared.refCount--; shared.refCount > 0 {
		return nil
	}
	delete(*r.byMeter, meter)
	return shared.Unregister()
}

// registrationHandle is the registration of one user.
type registrationHandle struct {
	embedded.Registration
	unregister func() error
}

// Unregister implements metric.Registration.
func (u *registrationHandle) Unregister() error { return u.unregister() }
