package sdk

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
)

// EnvLane is the environment variable with the lane of a process. A process in a lane has no
// colour.
const EnvLane = "BLUE_GREEN_LANE"

// Errors of lanes in an [Identity].
var (
	ErrLaneName     = errors.New("bad lane name")
	ErrLaneAndColor = errors.New("a process cannot have both a lane and a colour")
)

// Lane is a set of services that run in a version under test, next to the baseline, which is the
// normal version of all services. A request in a lane goes to the lane's own instances if the
// lane lists the service, otherwise to those of its parent lane, and otherwise to the baseline.
// The [Index] contains the lanes by name.
type Lane struct {
	Parent   string   `yaml:"parent,omitempty" json:"parent,omitempty"` // lane that handles the services that this lane does not list
	Services []string `yaml:"services,flow" json:"services"`            // services with instances in the lane
	// When selects requests for the lane by their attributes, at the root. All conditions must
	// match. If it is empty, requests enter only through Settings.LaneHeader.
	When []condition.Condition `yaml:"when,omitempty" json:"when,omitempty"`
	// Closing lanes accept no new requests.
	Closing bool      `yaml:"closing,omitempty" json:"closing,omitempty"`
	By      string    `yaml:"by,omitempty" json:"by,omitempty"`
	At      time.Time `yaml:"at,omitempty" json:"at,omitzero"`
	Note    string    `yaml:"note,omitempty" json:"note,omitempty"`
}

// compiledLane is a compiled [Lane].
type compiledLane struct {
	*Lane
	name     string
	services map[string]bool // services of the lane
	parent   *compiledLane
	matcher  condition.Test // of When
}

// laneRules are the compiled lanes.
type laneRules struct {
	byName              map[string]*compiledLane
	lanesWithConditions []*compiledLane // lanes with conditions, sorted by name
	candidateIndex      candidateIndex[compiledLane]
	header              condition.Attribute // header in which requests select a lane
}

func (r *Rules) compileLanes(lists map[string]*condition.List) {
	r.lanes.byName = make(map[string]*compiledLane, len(r.index.Lanes))
	compiler := &condition.Compiler{Lists: func(name string) *condition.List { return lists[name] }}
	if r.index.Settings.LaneHeader != "" {
		r.lanes.header = compiler.Attribute(r.index.Settings.LaneHeader)
	}
	var when [][]condition.Condition
	for _, name := range slices.Sorted(maps.Keys(r.index.Lanes)) {
		def := r.index.Lanes[name]
		l := &compiledLane{Lane: &def, name: name, services: map[string]bool{}}
		for _, s := range def.Services {
			l.services[s] = true
		}
		r.lanes.byName[name] = l
		if len(def.When) == 0 || def.Closing {
			continue
		}
		compiler.Salt = "lane\n" + name
		var err error
		if l.matcher, err = compiler.Compile(def.When); err != nil {
			r.problems = append(r.problems, Problem{Err: &FieldError{Field: "lanes." + name + ".when", Err: err}})
			continue
		}
		for _, err := range unknownTimeZoneErrors("lanes."+name+".when", def.When) {
			r.problems = append(r.problems, Problem{Err: err})
		}
		r.lanes.lanesWithConditions, when = append(r.lanes.lanesWithConditions, l), append(when, def.When)
	}
	r.lanes.candidateIndex = newCandidateIndex(r.lanes.lanesWithConditions, when, compiler)
	for _, l := range r.lanes.byName {
		l.parent = r.lanes.byName[l.Parent]
	}
	r.needsAttributes = r.needsAttributes || len(r.lanes.lanesWithConditions) > 0 || r.index.Settings.LaneHeader != "" && len(r.lanes.byName) > 0
}

// Lane returns the lane with the name.
func (r *Rules) Lane(name string) (Lane, bool) {
	l := r.lanes.byName[name]
	if l == nil {
		return Lane{}, false
	}
	return *l.Lane, true
}

// LaneHeader returns the header in which requests select a lane. Outgoing requests contain it
// too, for proxies that route by it. It returns "" if there is none.
func (r *Rules) LaneHeader() string { return r.index.Settings.LaneHeader }

// EnterLane returns the lane for a request that carries none. The order is: the lane that the
// request selects by header, the lane of the process at the root, the first lane by name whose
// conditions match. If the header selects a lane that does not exist or is closing, EnterLane
// ignores the header and returns [IgnoredLane].
func (r *Rules) EnterLane(caller Caller, req Request) (name string, ignored Ignored) {
	if req.Lane != "" || len(r.lanes.byName) == 0 || req.Attributes == nil {
		return firstNonEmpty(req.Lane, caller.Lane), 0
	}
	asked, seen := req.conditionInput(), condition.Values{}
	if r.index.Settings.LaneHeader != "" {
		if want, ok := seen.Read(&asked, r.lanes.header); ok && want != "" {
			if l := r.lanes.byName[want]; l != nil && !l.Closing {
				return l.name, 0
			}
			ignored = IgnoredLane
		}
	}
	if caller.Lane != "" {
		return caller.Lane, ignored
	}
	for _, l := range r.lanes.candidateIndex.candidates(r.lanes.lanesWithConditions, &asked, &seen) {
		if l.matcher.Ask(&asked, &seen) == condition.Yes {
			return l.name, ignored
		}
	}
	return "", ignored
}

func firstNonEmpty(a, b string) string {
	if a != "" {
		return a
	}
	return b
}

// ServingLane returns the lane that serves a call to service, for a request in the lane name:
// that lane, one of its ancestors, or "" for the baseline. live reports whether the caller sees
// an instance of the service in a lane. missed reports that a lane lists the service but has no
// live instance.
func (r *Rules) ServingLane(name, service string, live func(lane string) bool) (serving string, missed bool) {
	for l := r.lanes.byName[name]; l != nil; l = l.parent {
		if !l.services[service] {
			continue
		}
		if live(l.name) {
			return l.name, missed
		}
		missed = true
	}
	return "", missed
}

// LaneProblem returns the reason why a process in a lane gets none of the lane's requests; "" if
// it gets them.
func (r *Rules) LaneProblem(id Identity) string {
	l := r.lanes.byName[id.Lane]
	switch {
	case id.Lane == "" || r.origin == NotLoaded:
		return ""
	case l == nil:
		return textNoLane.New(id.Lane).String()
	case !l.services[id.Service]:
		return fmt.Sprintf("lane %s does not list service %s", id.Lane, id.Service)
	}
	return ""
}

// busyClosingLanes returns the closing lanes that still have in-flight requests in this process.
func (c *Client) busyClosingLanes(rules *Rules) (names []string) {
	for _, name := range slices.Sorted(maps.Keys(rules.lanes.byName)) {
		if rules.lanes.byName[name].Closing && c.activity.Lane(name).InFlight(Neutral) > 0 {
			names = append(names, name)
		}
	}
	return names
}

// laneNamePattern matches names that are valid in consumer group names and in headers.
var laneNamePattern = regexp.MustCompile(`^[a-z0-9][a-z0-9_-]{0,31}$`)

// CheckLane returns an error unless the name is valid for a lane: up to 32 lower-case letters,
// digits, "_" and "-", with a letter or digit first. The name of a colour is not valid.
func CheckLane(name string) error {
	if color, err := ParseColor(name); !laneNamePattern.MatchString(name) || err == nil && color != Neutral {
		return fmt.Errorf("%w %q: %v (want %s)", ErrLaneName, name, value.FlawOf(name, laneNamePattern), value.RuleOf(laneNamePattern))
	}
	return nil
}

// headerNamePattern matches header names that are valid in HTTP/2 and in RPC attachments.
var headerNamePattern = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,63}$`)

func (ix *Index) validateLanes(v *validator) {
	header := ix.Settings.LaneHeader
	v.check(header == "" || headerNamePattern.MatchString(header) && !slices.Contains(reservedHeaders, header),
		"settings.laneHeader", textLaneHeader, header)
	for _, name := range slices.Sorted(maps.Keys(ix.Lanes)) {
		l, field := ix.Lanes[name], "lanes."+name
		v.check(CheckLane(name) == nil, field, textLaneName, laneNamePattern)
		v.check(len(l.Services) > 0, field+".services", textLaneEmpty)
		for i, s := range l.Services {
			at := fmt.Sprintf("%s.services[%d]", field, i)
			v.check(serviceNamePattern.MatchString(s), at, textBadService, s, value.FlawOf(s, serviceNamePattern))
			v.check(!slices.Contains(l.Services[:i], s), at, textServiceTwice, s)
		}
		_, there := ix.Lanes[l.Parent]
		v.check(there || l.Parent == "", field+".parent", textNoParent, l.Parent)
		v.check(!ix.hasCycle(name), field+".parent", textLaneCycle, name)
		for i := range l.When {
			at := fmt.Sprintf("%s.when[%d]", field, i)
			l.When[i].Validate(func(below string, err error) { v.check(false, strings.TrimSuffix(at+"."+below, "."), textCause, err) })
		}
	}
}

// reservedHeaders lists headers that have another meaning.
var reservedHeaders = []string{"authorization", "baggage", "bluegreen", "connection", "content-length", "content-type", "cookie", "host", "traceparent", "tracestate"}

// hasCycle reports whether a lane is its own ancestor.
func (ix *Index) hasCycle(name string) bool {
	at := ix.Lanes[name].Parent
	for range ix.Lanes {
		if at == name {
			return true
		}
		at = ix.Lanes[at].Parent
	}
	return false
}
