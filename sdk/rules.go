package sdk

import (
	"cmp"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/registry/kubedns"
	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/internal/rules/listdemand"
)

// Origin is the origin of a snapshot of rules.
type Origin uint8

// The origins.
const (
	NotLoaded  Origin = iota // the process has not read any rules yet and is closed
	FromSource               // read from the source by this process
	FromFile                 // the last-good file, because the source did not answer in time
	Assumed                  // neither source nor file: no channel is assumed active
)

// String returns the origin's name.
func (o Origin) String() string {
	return [...]string{"not-loaded", "source", "file", "assumed"}[o&3]
}

// Rules is an immutable snapshot of all channels. Its methods may be called concurrently. They do
// not allocate unless their comment says so.
type Rules struct {
	index            Index
	origin           Origin
	channels         []*Channel // by name
	activeChannels   []*compiledChannel
	needsAttributes  bool
	channelByName    map[string]*Channel
	channelByService map[string]*compiledChannel // service → the active channel that it belongs to
	problems         []Problem
	inputProblems    []Problem // those passed to NewRules
	lists            map[string]*condition.List
	lanes            laneRules
	dnsNames         map[kubedns.Key]*DNSName
}

// compiledChannel is an active channel with precomputed data for the hot path.
type compiledChannel struct {
	*Channel
	salt            uint64
	keySalt         uint64
	key             condition.Attribute // the attribute named by Key
	entryRules      []*compiledEntryRule
	candidateIndex  candidateIndex[compiledEntryRule]
	rings           compiledTenantRings
	passes          compiledPasses
	needsAttributes bool               // the channel's rules need attributes of requests
	listDemand      *listdemand.Demand // nil unless a client has built the rules
}

// Problem is an error in the rules that were read. All other rules remain in force.
type Problem struct {
	Channel string // "" for the index
	Err     error
}

// String returns the problem as one readable line.
func (p Problem) String() string { return p.Message().String() }

// Message returns the text of [Problem.String] in the form that the panel translates.
func (p Problem) Message() message.Message {
	if p.Channel == "" {
		return message.AboutIndex.New(p.Err)
	}
	return message.AboutChannel.New(p.Channel, p.Err)
}

// NewRules builds a snapshot from the index and the channels. The order of the channels does not
// matter. If two active channels name the same service, the service belongs to its owner in the
// index, otherwise to the first channel by name; the conflict is listed in
// [Rules.Problems]. The channels must not change afterwards.
func NewRules(origin Origin, index Index, channels []*Channel, problems ...Problem) *Rules {
	return newRules(origin, index, channels, nil, problems)
}

// WithLists returns a copy of the rules that uses the given lists in its conditions.
func (r *Rules) WithLists(lists ...*condition.List) *Rules {
	byName := make(map[string]*condition.List, len(lists))
	for _, l := range lists {
		byName[l.Name] = l
	}
	return newRules(r.origin, r.index, r.channels, byName, r.inputProblems)
}

func newRules(origin Origin, index Index, channels []*Channel, lists map[string]*condition.List, problems []Problem) *Rules {
	r := &Rules{
		index: index, origin: origin, lists: lists, inputProblems: problems,
		channelByName:    make(map[string]*Channel, len(channels)),
		channelByService: map[string]*compiledChannel{},
		problems:         slices.Clone(problems),
	}
	r.channels = append(r.channels, channels...)
	slices.SortFunc(r.channels, func(a, b *Channel) int { return cmp.Compare(a.Name, b.Name) })
	for _, ch := range r.channels {
		r.channelByName[ch.Name] = ch
		r.addDNSNames(ch)
		if ch.IsActive() {
			r.addActiveChannel(ch)
		}
	}
	if len(index.Lanes) > 0 {
		r.compileLanes(lists)
	}
	return r
}

func (r *Rules) addActiveChannel(ch *Channel) {
	c := &compiledChannel{Channel: ch, salt: hashString(ch.Name)}
	c.needsAttributes = ch.Key != "" || len(ch.Entry) > 0 || ch.Passes != nil
	c.keySalt = c.salt
	if by := ch.hashSalt(); by != "" {
		c.keySalt = hashString(ch.Name + "\n" + by)
	}
	for _, err := range c.compile(r.lists) {
		r.problems = append(r.problems, Problem{ch.Name, err})
	}
	r.activeChannels = append(r.activeChannels, c)
	r.needsAttributes = r.needsAttributes || c.needsAttributes
	for _, s := range ch.Services {
		first := r.channelByService[s]
		if first == nil {
			r.channelByService[s] = c
			continue
		}
		winner, loser := first, c
		if r.index.Owners[s] == c.Name {
			winner, loser = c, first
		}
		r.channelByService[s] = winner
		r.problems = append(r.problems, Problem{loser.Name, textOtherOwner.NewError(s, winner.Name)})
	}
}

// Origin returns the origin of the snapshot.
func (r *Rules) Origin() Origin { return r.origin }

// Index returns the index that the snapshot was built with. Its maps must not be changed.
func (r *Rules) Index() Index { return r.index }

// Settings returns the settings that all processes share.
func (r *Rules) Settings() Settings { return r.index.Settings }

// Channels returns all channels, sorted by name. The slice must not be changed.
func (r *Rules) Channels() []*Channel { return r.channels }

// Channel returns the channel with the name, or nil.
func (r *Rules) Channel(name string) *Channel { return r.channelByName[name] }

// Problems returns the errors in the rules that were read. The slice must not be changed.
func (r *Rules) Problems() []Problem { return r.problems }

// AnyActive reports whether any channel is active.
func (r *Rules) AnyActive() bool { return len(r.activeChannels) > 0 }

// Asks reports whether the rules need attributes of requests.
func (r *Rules) Asks() bool { return r.needsAttributes }

// ActiveChannel returns the active channel that the service belongs to, or nil.
func (r *Rules) ActiveChannel(service string) *Channel {
	if c := r.channelByService[service]; c != nil {
		return c.Channel
	}
	return nil
}

// Jitter returns the maximum random delay before a registry write of the service. The service's
// active channel sets it, otherwise the settings.
func (r *Rules) Jitter(service string) time.Duration {
	if c := r.channelByService[service]; c != nil {
		return c.jitter(r.Settings())
	}
	return r.Settings().Jitter()
}

// reportJitter returns the maximum random delay before a report of the service. It is the longest delay of
// the active channels that concern the service, or else of the other active ones; a channel that sets none
// uses the settings. If no channel is active, the delays that idle channels set apply, so that the end of a
// release is reported as quickly as the release itself.
func (r *Rules) reportJitter(service string) time.Duration {
	var longest, unrelated time.Duration
	for _, ch := range r.channels {
		if ch.IsActive() && !ch.Concerns(service) {
			unrelated = max(unrelated, ch.jitter(r.Settings()), time.Duration(ch.Reporting.UnrelatedJitter))
		} else if ch.IsActive() || !r.AnyActive() && ch.Release.Jitter > 0 {
			longest = max(longest, ch.jitter(r.Settings()))
		}
	}
	return cmp.Or(longest, unrelated, r.Settings().Jitter())
}

// StageOf returns the stage of a service's colour. It returns Full if the service is in no active
// channel or the colour is Neutral. Until rules have been read, it returns Out for a colour, so
// that a starting process starts no work.
func (r *Rules) StageOf(service string, color Color) Stage {
	if r.origin == NotLoaded && color != Neutral {
		return Out
	}
	if c := r.channelByService[service]; c != nil && color != Neutral {
		return c.Stage.Of(color)
	}
	return Full
}

// AllowsStandIn reports whether the process may take over the consumer groups and jobs of the other
// colour if all processes of that colour have died. This requires that its own colour has a share,
// and that the calls of its channel also fall back to the other colour.
func (r *Rules) AllowsStandIn(self Identity) bool {
	ch := r.ActiveChannel(self.Service)
	return ch != nil && self.Color != Neutral && ch.Share.Of(self.Color) > 0 && ch.WhenEmpty != Fail
}
