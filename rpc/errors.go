package rpc

import (
	"errors"
	"fmt"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Errors of [Install] and [Installed.Verify]. The registration of a provider can also fail with
// ErrSimplified.
var (
	ErrInstalled  = errors.New("rpc: dubbo-go belongs to one App at a time, and an earlier bluegreen.Start or rpc.Install of this process still runs; stop that App first, or pass bluegreen.WithLocal in a test")
	errNoRegistry = errors.New("rpc: no registry given")
	ErrNotOwned   = errors.New("rpc: the SDK does not control the registrations of this process")
	ErrSimplified = errors.New("rpc: a simplified registry drops the keys that carry the colour of an instance: set simplified: false")
)

// EmptyColorError is the error of a call for which the decided colour has no live instance, in a
// channel with whenEmpty: fail.
type EmptyColorError struct {
	Service  string
	Channel  string
	Color    sdk.Color
	Revision int64 // of the decision
}

// Error returns a text with the service, channel, colour and revision.
func (e *EmptyColorError) Error() string {
	return fmt.Sprintf("bluegreen: no live %s instance of service %s (channel %s, decided at revision %d, whenEmpty: fail)",
		e.Color, e.Service, e.Channel, e.Revision)
}
