// Package iolock has a lock that may be held during a request to a server.
//
// A sync.Mutex is for memory only. A goroutine that waits for one cannot give up, and it stops the
// clock of testing/synctest.
package iolock

import (
	"context"
	"sync"
)

// Lock lets one goroutine at a time send requests. The zero value is unlocked.
type Lock struct {
	once sync.Once
	held chan struct{}
}

func (l *Lock) slot() chan struct{} {
	l.once.Do(func() { l.held = make(chan struct{}, 1) })
	return l.held
}

// Lock blocks until the caller has the lock.
func (l *Lock) Lock() { l.slot() <- struct{}{} }

// LockContext is like Lock, but returns the cause of ctx if that ends first.
func (l *Lock) LockContext(ctx context.Context) error {
	select {
	case l.slot() <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// Unlock releases the lock. The caller must have it.
func (l *Lock) Unlock() { <-l.slot() }
