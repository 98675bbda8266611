package preview

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/input/attributes"
	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Outcome is the result of a simulation.
type Outcome struct {
	Requests int       `json:"requests"`
	Users    int       `json:"users"`
	Steps    []Traffic `json:"steps"`
	// Moved is the number of users that changed to another colour at least once. Even the simplest
	// release moves users to the other colour and back.
	Moved int `json:"moved"`
	// Crossings is the number of cross-colour calls in all steps, including those of requests that
	// were in flight during a change.
	Crossings int `json:"crossings"`
}

// Traffic is the result for one document. Each request is sent once under the document. In
// addition, it is sent once as a request that is in flight while the document is published.
type Traffic struct {
	Step     string            `json:"step"`
	Phase    plan.Phase        `json:"phase"`
	Revision int64             `json:"revision"`
	Wanted   sdk.PerColor[int] `json:"wanted"` // the published share
	Got      sdk.PerColor[int] `json:"got"`    // number of requests
	Free     int               `json:"free"`   // requests without a colour, because the channel is idle
	// Moved is the number of users on another colour than under the previous document. Mixed is the
	// number of users with requests on both colours.
	Moved int `json:"moved"`
	Mixed int `json:"mixed"`
	// Crossings is the number of cross-colour calls, Late the number of decisions that were not
	// made at the root, and Refused the number of calls that fail. UnderWay is the number of
	// cross-colour calls of requests that began under the previous document.
	Crossings int `json:"crossings"`
	Late      int `json:"late"`
	Refused   int `json:"refused"`
	UnderWay  int `json:"underWay"`
}

// Percent returns the measured share of a colour.
func (t Traffic) Percent(c sdk.Color) float64 {
	return 100 * float64(t.Got.Of(c)) / float64(max(t.Got.Blue+t.Got.Green, 1))
}

// Setting contains the conditions of a simulation other than the documents.
type Setting struct {
	// At is the start time of requests that have none. If it is zero, the time is unknown, and
	// rules that depend on the time do not apply.
	At time.Time
	// Lists contains the lists that the rules use. A condition with any other list is unknown.
	Lists []*condition.List
	// Progress is called before the traffic is sent through each document; may be nil.
	Progress func(document, of int)
}

// requestsPerContextCheck is the number of requests after which a simulation checks whether ctx has ended.
const requestsPerContextCheck = 1024

// Simulate sends traffic through each document of the release. It uses the functions that processes
// use to decide: [sdk.Rules.DecideRoot] where a request enters, [sdk.Rules.Decide] at each call and
// [sdk.Rules.Arrive] at each service. It assumes that every service has processes of both colours,
// and that callers see all registered ones. The result depends only on the arguments. When ctx ends, it
// returns the error of ctx.
func Simulate(ctx context.Context, ch *sdk.Channel, p *plan.Plan, traffic []Request, in Setting) (*Outcome, error) {
	docs, err := documents(ch, p)
	if err != nil {
		return nil, err
	}
	for i := range traffic {
		if slices.Contains(traffic[i].Calls, "") {
			return nil, fmt.Errorf("request %d has a call with an empty service name", i+1)
		}
	}
	users := map[string]sdk.Color{}
	for i := range traffic {
		if u := traffic[i].User; u != "" {
			users[u] = sdk.Neutral
		}
	}
	out := &Outcome{Requests: len(traffic), Users: len(users)}
	moved := map[string]bool{}
	var before *sdk.Rules
	members := map[string]bool{}
	for _, service := range ch.Services {
		members[service] = true
	}
	for n, d := range docs {
		if in.Progress != nil {
			in.Progress(n+1, len(docs))
		}
		rules := sdk.NewRules(sdk.FromSource, sdk.Index{}, []*sdk.Channel{d.Channel}).WithLists(in.Lists...)
		t := Traffic{Step: d.Step.String(), Phase: d.Step.Phase, Revision: d.Channel.Revision, Wanted: d.Channel.Share}
		if !d.Channel.IsActive() {
			t.Wanted = sdk.PerColor[int]{}
		}
		s := requestSimulator{channel: d.Channel, memberServices: members, defaultStartTime: in.At}
		seen := map[string]sdk.Color{}
		mixed := map[string]bool{}
		for i := range traffic {
			if i%requestsPerContextCheck == 0 && ctx.Err() != nil {
				return nil, context.Cause(ctx)
			}
			color := s.sendRequest(&t, &traffic[i], rules, rules)
			if u := traffic[i].User; u != "" && color != sdk.Neutral {
				if was, ok := seen[u]; ok && was != color {
					mixed[u] = true
				}
				seen[u] = color
			}
			if before != nil && !d.Silent {
				var under Traffic
				s.sendRequest(&under, &traffic[i], before, rules)
				t.UnderWay += under.Crossings
			}
		}
		t.Mixed = len(mixed)
		for u, color := range seen {
			if was := users[u]; !mixed[u] && was != sdk.Neutral && was != color {
				t.Moved++
				moved[u] = true
			}
			if users[u] = color; mixed[u] {
				users[u] = sdk.Neutral // on no single colour that the user could leave
			}
		}
		out.Crossings += t.Crossings + t.UnderWay
		out.Steps = append(out.Steps, t)
		before = rules
	}
	out.Moved = len(moved)
	return out, nil
}

// requestSimulator sends requests under the rules of one channel.
type requestSimulator struct {
	channel          *sdk.Channel
	memberServices   map[string]bool // the channel's services
	defaultStartTime time.Time
	rootDecisions    []sdk.Decision
	decisionBuffers  [2][]sdk.Decision // two buffers: one is read while the other is written
}

// sendRequest sends one request and returns its colour. The root rules decide the colour, and the later
// rules apply to the calls.
func (s *requestSimulator) sendRequest(t *Traffic, r *Request, root, later *sdk.Rules) sdk.Color {
	req := sdk.Request{Seed: sdk.Seed(*r.Seed), Attributes: func(name string) (string, bool) { return attributes.Get(r.Attributes, name) }}
	if at := cmp.Or(r.At, s.defaultStartTime); !at.IsZero() {
		req.Now = func() time.Time { return at }
	}
	s.rootDecisions = root.DecideRoot(sdk.Caller{}, req, s.rootDecisions[:0])
	entered, _ := sdk.Find(s.rootDecisions, s.channel.Name)
	if entered.Color == sdk.Neutral {
		t.Free++
	} else {
		t.Got = t.Got.With(entered.Color, t.Got.Of(entered.Color)+1)
	}
	calls := r.Calls
	if len(calls) == 0 {
		calls = s.channel.Services
	}
	caller, carried, live := sdk.Caller{Converged: true}, s.rootDecisions, s.liveColors(later)
	was := sdk.Caller{}
	for i, service := range calls {
		member := s.memberServices[service]
		d := later.Decide(caller, service, sdk.Request{Carried: carried, Seed: req.Seed}, live)
		switch {
		case d.Refused:
			t.Refused++
			return entered.Color
		case d.Crossing():
			t.Crossings++
		case d.Reason == sdk.Late:
			t.Late++
		}
		color := d.Color
		if color == sdk.Neutral && member { // any instance: chosen by the request's seed
			color = sdk.Colors[req.Seed%2]
		}
		if !member {
			color = sdk.Neutral
		}
		was, caller = caller, sdk.Caller{Service: service, Color: color, Converged: true}
		arrived := later.Arrive(caller, sdk.Request{Carried: carried, Seed: req.Seed}, s.decisionBuffers[i%2][:0])
		s.decisionBuffers[i%2] = arrived
		if same := len(r.Calls) == 0 && i > 0 && was.Color == color && slices.Equal(arrived, carried); same {
			// The remaining services are in the channel as well, so each further call has the same
			// result.
			if d.Crossing() {
				t.Crossings += len(calls) - i - 1
			} else if d.Reason == sdk.Late {
				t.Late += len(calls) - i - 1
			}
			break
		}
		carried = arrived
	}
	return entered.Color
}

// liveColors returns the colours that callers see under the rules.
func (s *requestSimulator) liveColors(rules *sdk.Rules) sdk.Live {
	live, ch := sdk.Live(0), rules.Channel(s.channel.Name)
	for _, c := range sdk.Colors {
		if ch.StageOf(c) >= sdk.Registered {
			live |= sdk.LiveOf(c)
		}
	}
	return live
}
