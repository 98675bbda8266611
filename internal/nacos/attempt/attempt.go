// Package attempt adds contexts to functions that do not support them. It runs a function in its
// own goroutine, and the caller waits no longer than its context allows. nacos-sdk-go consists of
// such functions, and some of them hang if the server is unreachable.
package attempt

import "context"

// Run runs f and returns its result, or the cause of ctx if ctx ends first. In this case f
// continues until it returns. If f panics, Run returns an error.
func Run[T any](ctx context.Context, f func() (T, error)) (T, error) {
	if err := context.Cause(ctx); err != nil {
		var zero T
		return zero, err
	}
	return startAttempt(f).wait(ctx)
}

// attempt is one run of a function.
type attempt[T any] struct {
	done  chan struct{} // closed when value and err are set
	value T
	err   error
}

func startAttempt[T any](f func() (T, error)) *attempt[T] {
	a := &attempt[T]{done: make(chan struct{})}
	go func() {
		defer close(a.done)
		a.value, a.err = callWithRecover(f)
	}()
	return a
}

func (a *attempt[T]) wait(ctx context.Context) (T, error) {
	select {
	case <-a.done:
		return a.value, a.err
	case <-ctx.Done():
		var zero T
		return zero, context.Cause(ctx)
	}
}

// callWithRecover converts a panic of f into an error. nacos-sdk-go can panic because it asserts the types of
// responses.
func callWithRecover[T any](f func() (T, error)) (v T, err error) {
	defer func() {
		if p := recover(); p != nil {
			err = textPanic.NewError(p)
		}
	}()
	return f()
}

// Serializer runs one function at a time. This includes functions for which the caller no longer waits,
// so that an earlier write never overtakes a later one.
type Serializer chan struct{}

// NewSerializer returns a free turn.
func NewSerializer() Serializer { return make(Serializer, 1) }

// Run runs f after the functions before it, and waits for all of them until ctx ends at most. If f
// has not started by then, it never runs.
func (t Serializer) Run(ctx context.Context, f func() error) error {
	select {
	case t <- struct{}{}:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	_, err := startAttempt(func() (struct{}, error) {
		defer func() { <-t }()
		return struct{}{}, f()
	}).wait(ctx)
	return err
}
