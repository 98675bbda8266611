package plan

import (
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// Notify is a receiver of the release's events over HTTP. Package notify defines the messages. A
// failed delivery does not affect the release.
type Notify struct {
	// URL receives a POST request with JSON.
	URL string `yaml:"url" json:"url"`
	// Events lists the events to send; empty: all.
	Events []Event `yaml:"events,omitempty" json:"events,omitempty"`
	// HeadersFromEnv maps a header to the environment variable that contains its value. Header
	// values are often secret, and a plan is not.
	HeadersFromEnv map[string]string `yaml:"headersFromEnv,omitempty" json:"headersFromEnv,omitempty"`
	// SecretFromEnv is the environment variable that contains the key for signing messages; empty:
	// messages are not signed.
	SecretFromEnv string `yaml:"secretFromEnv,omitempty" json:"secretFromEnv,omitempty"`
}

// Event is the kind of an event in a release that can be sent to a [Notify].
type Event string

// The events of a release.
const (
	Begun       Event = "begun"        // the release has begun
	StepBegun   Event = "step-begun"   // a step has begun
	StepEnded   Event = "step-ended"   // a step is done; its hold time may follow
	StepFailed  Event = "step-failed"  // a step could not be done
	GateFailed  Event = "gate-failed"  // a gate has failed
	AbortBegun  Event = "aborting"     // all traffic is moving to the old code
	AbortEnded  Event = "aborted"      // all traffic is on the old code
	NeedsPerson Event = "needs-person" // the release waits for an operator
	Finished    Event = "finished"     // the release is completed or given up
)

// Events lists all events.
var Events = []Event{Begun, StepBegun, StepEnded, StepFailed, GateFailed, AbortBegun, AbortEnded, NeedsPerson, Finished}

// Wants reports whether the receiver gets the event.
func (n *Notify) Wants(e Event) bool { return len(n.Events) == 0 || slices.Contains(n.Events, e) }

var (
	headerName   = regexp.MustCompile(`^[A-Za-z0-9-]+$`)
	variableName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)
)

func (n *Notify) validate(v *problems, field string) {
	u, err := url.Parse(n.URL)
	v.check(err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Host != "", field+".url", "%q is not an HTTP URL", n.URL)
	for i, e := range n.Events {
		v.check(slices.Contains(Events, e), fmt.Sprintf("%s.events[%d]", field, i), "%q is no event (want %s)", e, eventNames())
	}
	for name, variable := range n.HeadersFromEnv {
		where := field + ".headersFromEnv." + name
		v.check(headerName.MatchString(name) && !strings.HasPrefix(http.CanonicalHeaderKey(name), "Bluegreen-"), where, "%q is not a header that can be set", name)
		v.check(variableName.MatchString(variable), where, "%q is not the name of an environment variable", variable)
	}
	v.check(n.SecretFromEnv == "" || variableName.MatchString(n.SecretFromEnv), field+".secretFromEnv", "%q is not the name of an environment variable", n.SecretFromEnv)
}

func eventNames() string {
	var names []string
	for _, e := range Events {
		names = append(names, string(e))
	}
	return strings.Join(names, ", ")
}
