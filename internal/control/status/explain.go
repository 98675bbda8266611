package status

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ErrCarried is wrapped by the error for an invalid [Question.Text].
var ErrCarried = message.Declare("view.invalid-context", "invalid trace context of the request").NewError()

// Question selects the calls that an [Explainer] explains: the call to one service, or a call to
// each service of Channel.
type Question struct {
	Channel string
	From    string   // the caller: service, service/colour or boot id; "": a new request from outside
	To      string   // the called service; "": each service of Channel
	Text    string   // the routing data that the request carries, such as #4711~checkout:b:17
	Seed    sdk.Seed // seed of a request that carries none
	Lane    string   // lane of the request; "": determined by the rules for entering lanes
	// Request has the attributes and the time of a request that carries no routing data.
	Request sdk.Request
}

// Explainer explains the routing of calls.
type Explainer struct {
	Store *store.Store
	// Instances returns the instances of a service that callers may see.
	Instances func(ctx context.Context, service string) ([]Instance, error)
	// Parse reads the routing data that a request carries.
	Parse func(text string) (seed sdk.Seed, hasSeed bool, carried []sdk.Decision, err error)
}

// Explanation is one call with the four inputs of its routing and the decision.
type Explanation struct {
	Caller    Caller            `json:"caller"`
	Carried   []Decision        `json:"carried"`          // input 1
	CarriedBy message.Message   `json:"carriedBy"`        // source of Carried
	Service   string            `json:"service"`          // input 2
	Instances []Instance        `json:"instances"`        // input 3
	Active    []*sdk.Channel    `json:"active"`           // input 4
	Behind    []message.Message `json:"behind,omitempty"` // channels that the caller has at an older revision
	Decision  Decision          `json:"decision"`
	Lane      *Lane             `json:"lane,omitempty"` // nil: the request is in no lane
	// Entry contains the entry rules of the service's channel with the values that they see. It is
	// set only if the request is decided here.
	Entry []sdk.EntryView `json:"entry,omitempty"`
}

// Lane describes the effect of a request's lane on a call.
type Lane struct {
	Name    string `json:"name"`
	Serving string `json:"serving"`         // the lane that serves the call; "": the baseline
	Empty   bool   `json:"empty,omitempty"` // a lane contains the service, but has no instance of it
}

// Decision is an [sdk.Decision] for JSON.
type Decision struct {
	Channel  string     `json:"channel"`
	Color    sdk.Color  `json:"color"`
	From     sdk.Color  `json:"from"`
	Reason   sdk.Reason `json:"reason"`
	Revision int64      `json:"revision"`
	Refused  bool       `json:"refused,omitempty"`

	Ignored sdk.Ignored `json:"ignored,omitempty"`
}

// Caller is the process that makes the call.
type Caller struct {
	Service   string    `json:"service,omitempty"`
	Color     sdk.Color `json:"color,omitempty"`
	Lane      string    `json:"lane,omitempty"`
	Process   string    `json:"process,omitempty"` // "" if it is not a live process
	Converged bool      `json:"converged"`
}

// Instance is one instance of a service in the registry.
type Instance struct {
	Address   string    `json:"address"`
	Color     sdk.Color `json:"color"`
	Lane      string    `json:"lane,omitempty"`
	Version   string    `json:"version,omitempty"`
	Weight    float64   `json:"weight"`
	Record    string    `json:"record"`    // the name that it is registered under
	Announced bool      `json:"announced"` // the instance itself names its service
	// IsExternal means that the instance has no SDK.
	IsExternal bool `json:"external,omitempty"`
	// DubboVersion is the version of Dubbo in its record; "" if it has none.
	DubboVersion string `json:"-"`
}

// Explain decides the calls with the functions that processes use. The result depends on the rules
// that the caller has. Explain therefore takes the caller's rules, and whether it has converged,
// from the report of a live process.
func (x *Explainer) Explain(ctx context.Context, q Question) ([]Explanation, error) {
	s := x.Store
	rules, err := s.Rules(ctx)
	if err != nil {
		return nil, err
	}
	callees := []string{q.To}
	if q.To == "" {
		ch := rules.Channel(q.Channel)
		if ch == nil {
			return nil, message.AboutChannel.NewError(q.Channel, store.ErrNotFound)
		}
		callees = ch.Services
	}
	caller, report, err := findCaller(ctx, s, q.From)
	if err != nil {
		return nil, err
	}
	var old []message.Message
	if report != nil {
		if rules, old, err = rulesOfCaller(ctx, s, rules, report); err != nil {
			return nil, err
		}
	}
	rules = addReferencedLists(ctx, s, rules)
	var all []Explanation
	for _, callee := range callees {
		instances, err := x.Instances(ctx, callee)
		if err != nil {
			return nil, err
		}
		e := Explanation{Caller: caller, Service: callee, Instances: instances, Behind: old}
		if err := x.explainDecision(&e, rules, report, q); err != nil {
			return nil, err
		}
		all = append(all, e)
	}
	return all, nil
}

// findCaller returns the live process that from names. It returns an error if there is none.
func findCaller(ctx context.Context, s *store.Store, from string) (Caller, *sdk.Report, error) {
	if from == "" {
		return Caller{}, nil, nil
	}
	reports, err := s.Agents(ctx)
	if err != nil && len(reports) == 0 {
		return Caller{}, nil, err
	}
	service, color, _ := strings.Cut(from, "/")
	var known []string
	for i := range reports {
		id := reports[i].Identity
		known = append(known, id.Service, id.Service+"/"+id.Color.String())
		if from == id.Boot || from == id.Service || strings.TrimSpace(service) == id.Service && strings.EqualFold(strings.TrimSpace(color), id.Color.String()) {
			return Caller{Service: id.Service, Color: id.Color, Lane: id.Lane, Process: fmt.Sprintf("%s:%d [%s]", id.Host, id.PID, id.Boot)}, &reports[i], nil
		}
	}
	return Caller{}, nil, textNoCaller.NewError(from, value.Meant(from, known...))
}

// rulesOfCaller returns the rules at the revisions that the caller reports. It also returns a text for
// each channel that the caller has at another revision than the published one. If the caller's
// revision is unknown or no longer in the history, rulesOfCaller uses the published rules, and the text
// says so.
func rulesOfCaller(ctx context.Context, s *store.Store, rules *sdk.Rules, report *sdk.Report) (*sdk.Rules, []message.Message, error) {
	var channels []*sdk.Channel
	var old []message.Message
	for _, ch := range rules.Channels() {
		has, named := report.Of(ch.Name)
		isOmitted := !named && !ch.IsActive() // reports may omit idle channels
		if isOmitted || has.Revision == ch.Revision {
			channels = append(channels, ch)
			continue
		}
		entries, err := s.History(ctx, ch.Name)
		if err != nil {
			return nil, nil, err
		}
		was := channelAtRevision(entries, has.Revision)
		old = append(old, describeRevisionMismatch(ch, has.Revision, was != nil))
		channels = append(channels, cmp.Or(was, ch))
	}
	return sdk.NewRules(report.Origin, rules.Index(), channels), old, nil
}

// channelAtRevision returns the channel at a revision; nil if the history does not contain it.
func channelAtRevision(entries []documents.Entry, revision int64) *sdk.Channel {
	for _, e := range entries {
		if ch, err := e.Channel(); err == nil && e.Revision == revision {
			return ch
		}
	}
	return nil
}

// describeRevisionMismatch describes a caller that has a channel at another revision than the published one. The
// revision is 0 if the caller does not report it.
func describeRevisionMismatch(ch *sdk.Channel, revision int64, isKept bool) message.Message {
	switch {
	case revision == 0:
		return textNoRevision.New(ch.Name, ch.Revision)
	case !isKept:
		return textLostRevision.New(ch.Name, revision, ch.Revision)
	}
	return textOlderRevision.New(ch.Name, revision, ch.Revision)
}

// addReferencedLists adds the lists that the rules name. It skips lists that cannot be read.
func addReferencedLists(ctx context.Context, s *store.Store, rules *sdk.Rules) *sdk.Rules {
	var lists []*condition.List
	var names []string
	for _, ch := range rules.Channels() {
		names = append(names, ch.Lists()...)
	}
	for _, lane := range rules.Index().Lanes {
		names = append(names, sdk.ListsOf(lane.When)...)
	}
	for _, name := range names {
		if l, err := s.List(ctx, name); err == nil {
			lists = append(lists, l)
		}
	}
	return rules.WithLists(lists...)
}

func (x *Explainer) explainDecision(e *Explanation, rules *sdk.Rules, report *sdk.Report, q Question) error {
	seed, carried := q.Seed, []sdk.Decision(nil)
	if q.Text != "" {
		own, hasSeed, has, err := x.Parse(q.Text)
		if err != nil {
			return message.Because.NewError(ErrCarried, err)
		}
		if carried = has; hasSeed {
			seed = own
		}
	}
	for _, ch := range rules.Channels() {
		if ch.IsActive() {
			e.Active = append(e.Active, ch)
		}
	}
	who := sdk.Caller{Service: e.Caller.Service, Color: e.Caller.Color}
	if ch := rules.ActiveChannel(e.Service); ch != nil && report != nil {
		has, _ := report.Of(ch.Name)
		who.Converged = has.Converged == ch.Revision
	}
	e.Caller.Converged = who.Converged
	e.CarriedBy = textFromRequest.New()
	if q.Text == "" {
		e.CarriedBy = textFromSeed.New(seed)
		root := q.Request
		root.Seed = seed
		carried = rules.DecideRoot(who, root, nil)
		if ch := rules.ActiveChannel(e.Service); ch != nil {
			e.Entry = rules.ExplainEntry(ch.Name, root)
		}
	}
	for _, d := range carried {
		e.Carried = append(e.Carried, Decision(d))
	}
	var live sdk.Live
	for _, i := range e.Instances {
		if i.Lane == "" {
			live |= sdk.LiveOf(i.Color)
		}
	}
	e.Lane = explainLane(e, rules, q)
	e.Decision = Decision(rules.Decide(who, e.Service, sdk.Request{Carried: carried, Seed: seed}, live))
	return nil
}

// explainLane returns the lane of the request and the lane that serves the call. It returns nil if the
// request is in no lane.
func explainLane(e *Explanation, rules *sdk.Rules, q Question) *Lane {
	request := q.Request
	request.Lane = q.Lane
	name, _ := rules.EnterLane(sdk.Caller{Lane: e.Caller.Lane}, request)
	if name == "" {
		return nil
	}
	l := &Lane{Name: name}
	l.Serving, l.Empty = rules.ServingLane(name, e.Service, func(lane string) bool {
		return slices.ContainsFunc(e.Instances, func(i Instance) bool { return i.Lane == lane })
	})
	return l
}
