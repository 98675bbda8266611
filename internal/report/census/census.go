// Package census records which work reaches a process and what runs inside it, also between releases. Control
// compares the records of all processes to find work that a release does not control.
//
//   - census.go defines the section of the report, and intended.go the exceptions that a service declares.
//   - recorder.go counts work. It allocates only for a new name and for a few samples of senders.
//   - window.go turns the counts into the section, and decides which changes are worth a report.
//   - goroutines.go finds servers, consumers and schedulers by their goroutines.
//   - routes.go finds HTTP servers that report no routes.
//
// Package internal/control/preflight/coverage makes the comparison. The commands plan and lint name the gaps that it finds, and
// the runner stores them with the release.
package census

import (
	"encoding/json"
	"slices"
	"strconv"
)

// Section is the name of the section with a [Census]. Only bluegreen.Start adds it.
const Section = "census"

// Kind is a kind of work.
type Kind string

// The kinds of work.
const (
	GRPC     Kind = "grpc"
	Dubbo    Kind = "dubbo"
	HTTP     Kind = "http"
	Messages Kind = "mq"  // equals sdk.KindMQ
	Jobs     Kind = "job" // equals sdk.KindJob
	// Calls stands for the requests of all protocols together, as the gate health counts them.
	Calls Kind = ""
)

// Fact names a list in [Census.Facts].
type Fact string

// The facts.
const (
	Servers      Fact = "servers"      // the kinds of the servers that have the SDK
	SentTopics   Fact = "sends"        // the topics to which the process has sent through the SDK
	DNSCallees   Fact = "dns"          // the services that its gRPC clients find by a Kubernetes Service
	Interceptors Fact = "interceptors" // the gRPC interceptors that run before the SDK
	Intended     Fact = "intended"     // the items of [Env]
)

// Census is the section of one process.
type Census struct {
	// Facts has sorted lists that only grow while the process runs.
	Facts map[Fact][]string `json:"facts,omitempty"`
	// IsMeasured means that Work is known. Only a process with a colour or a lane measures it.
	IsMeasured bool `json:"measured,omitempty"`
	// Work lists what has arrived within [Memory].
	Work []Work `json:"work,omitempty"`
	// Running lists the kinds of work for which a library has goroutines, with or without the SDK.
	Running []Kind `json:"running,omitempty"`
	// LacksRoutes means that the process has served HTTP requests, and none of them had a route.
	LacksRoutes bool `json:"noRoutes,omitempty"`
	// IsUnsearched means that Running is unknown, because no search of the goroutines was possible.
	IsUnsearched bool `json:"unsearched,omitempty"`
	// IsCut means that a list has reached its limit.
	IsCut bool `json:"cut,omitempty"`

	generation int
}

// Work is the calls of one interface, the messages of one subscription, or the runs of one job.
type Work struct {
	Kind Kind `json:"k,omitempty"`
	// Name is the interface, or the operation of the gate health. It is "" for [HTTP] and [Calls].
	Name    string   `json:"n,omitempty"`
	Method  string   `json:"m,omitempty"` // one of the called methods
	Senders []string `json:"s,omitempty"` // a sample of the callers' hosts
	Rate    float64  `json:"r,omitempty"` // per second, in the last window
	Last    int64    `json:"t"`           // the start of the last window with such work, in Unix seconds
}

// ChangeKey makes rates and senders wait for a report that has another cause.
func (c Census) ChangeKey() string { return strconv.Itoa(c.generation) }

// Has reports whether the list of a fact contains the name.
func (c Census) Has(fact Fact, name string) bool { return slices.Contains(c.Facts[fact], name) }

// maxBytes is the size limit of sdk.SectionPart.
const maxBytes = 4 << 10

// withinSizeLimit returns a census that fits into a section. It drops work first, and then topics.
func (c Census) withinSizeLimit() Census {
	for {
		if text, _ := json.Marshal(c); len(text) <= maxBytes { // all fields can be encoded
			return c
		}
		c.IsCut = true
		switch {
		case len(c.Work) > 0:
			c.Work = c.Work[:len(c.Work)-1]
		case c.Facts[SentTopics] != nil:
			delete(c.Facts, SentTopics)
		default:
			c.Facts = map[Fact][]string{Servers: c.Facts[Servers]}
		}
	}
}
