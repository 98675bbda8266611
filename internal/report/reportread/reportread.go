// Package reportread lets a reader of process reports name the services that it needs, and learn which of
// them are unreadable.
//
// The selection travels in the context, so it passes through every backend that wraps another one. A backend
// may ignore it. The reader must therefore filter the result too.
package reportread

import (
	"context"
	"errors"
	"slices"
)

type selectionKey struct{}

// WithSelection asks a backend for the wanted services only. It also allows the backend to answer from a read
// that another caller has just made.
func WithSelection(ctx context.Context, isWanted func(service string) bool) context.Context {
	return context.WithValue(ctx, selectionKey{}, isWanted)
}

// Selection returns the argument of [WithSelection], or nil.
func Selection(ctx context.Context) (isWanted func(service string) bool) {
	isWanted, _ = ctx.Value(selectionKey{}).(func(string) bool)
	return isWanted
}

// ServiceError means that reports of one service are unreadable. Several are joined with [errors.Join].
type ServiceError struct {
	Service string
	Err     error // names the service
}

// Error implements error.
func (e *ServiceError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *ServiceError) Unwrap() error { return e.Err }

// Filter returns an error without the parts about unwanted services, or nil if nothing is left.
func Filter(err error, isWanted func(service string) bool) error {
	if len(Services(err)) == 0 {
		return err
	}
	return errors.Join(slices.DeleteFunc(split(err), func(part error) bool {
		e, ok := errors.AsType[*ServiceError](part)
		return ok && !isWanted(e.Service)
	})...)
}

// Services returns the services that an error names as unreadable.
func Services(err error) (services []string) {
	for _, part := range split(err) {
		if e, ok := errors.AsType[*ServiceError](part); ok {
			services = append(services, e.Service)
		}
	}
	return services
}

func split(err error) (parts []error) {
	joined, ok := err.(interface{ Unwrap() []error })
	if !ok {
		return []error{err}
	}
	for _, part := range joined.Unwrap() {
		parts = append(parts, split(part)...)
	}
	return parts
}
