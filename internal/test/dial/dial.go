// Package dial creates dubbo-go stubs for processes without the SDK.
//
// If Nacos does not respond at the moment of the dial, dubbo-go v3.3.3 returns no error, but a stub
// without an invoker. Its first call crashes the process with a nil pointer. Processes with the SDK
// do not have this problem, because package rpc waits for Nacos.
package dial

import (
	"errors"
	"reflect"
	"time"

	"dubbo.apache.org/dubbo-go/v3/client"
)

// retryTimeout is the maximum time for Nacos to respond.
const retryTimeout = 2 * time.Minute

// ErrNoInvoker reports that Nacos did not respond within the limit.
var ErrNoInvoker = errors.New("dubbo-go created a stub without an invoker: check that Nacos is reachable")

// WithRetry repeats dial until it returns a stub that can be called.
func WithRetry(dial func() (*client.Connection, error)) (*client.Connection, error) {
	for began := time.Now(); ; {
		conn, err := dial()
		switch {
		case err != nil:
			return nil, err
		case hasInvoker(conn):
			return conn, nil
		case time.Since(began) > retryTimeout:
			return nil, ErrNoInvoker
		}
		<-time.After(200 * time.Millisecond)
	}
}

// hasInvoker reports whether the stub has an invoker, which is in a private field. If another version of
// dubbo-go has no such field, whole returns true.
func hasInvoker(conn *client.Connection) bool {
	options := reflect.ValueOf(conn).Elem().FieldByName("refOpts")
	if options.Kind() != reflect.Pointer || options.IsNil() {
		return true
	}
	invoker := options.Elem().FieldByName("invoker")
	return invoker.Kind() != reflect.Interface || !invoker.IsNil()
}
