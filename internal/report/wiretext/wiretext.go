// Package wiretext declares the blockers with which a process reports why it has not converged. A report has the code of
// each next to its English text. Control decides by the code, and translates by it.
package wiretext

import (
	"fmt"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Blockers that control only shows. The others are in version0100.go.
var (
	NoBalancer      = message.Declare("reported.no-balancer", "%s: the service config does not name the balancer %s") // a target, and the balancer
	GuardNoInstance = message.Declare("reported.guard-no-instance", "guard: no %v instance")                          // a colour
	GuardNoColor    = message.Declare("reported.guard-no-color", "guard: no colour %s")                               // an address
)

// AboutInstances returns a blocker for one colour of a service. f is [NoInstance], [StillListed] or [NoReadyConnection].
// color is an sdk.Color, which this package cannot import.
func AboutInstances(f message.Format, service string, color fmt.Stringer) message.Message {
	return f.New(service + "/" + color.String())
}

// ServiceOf returns the service in a result of [AboutInstances]. ok is false for another colour, and for other blockers.
func ServiceOf(blocker message.Message, color fmt.Stringer) (service string, ok bool) {
	if !NoInstance.Is(blocker) && !StillListed.Is(blocker) && !NoReadyConnection.Is(blocker) {
		return "", false
	}
	args := blocker.Args()
	if len(args) != 1 {
		return "", false
	}
	return strings.CutSuffix(args[0].String(), "/"+color.String())
}

// JobFinishing is the state of a job whose runs continue after the deadline of an abort.
const JobFinishing = "finishing"
