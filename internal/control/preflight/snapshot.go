package preflight

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/coverage"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/difference"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Snapshot is all that checks know. A reader fills the fields that the checks of its moment need. A zero field is
// unknown, and causes no finding.
type Snapshot struct {
	Now  time.Time
	Plan *plan.Plan
	// Channels has all readable channels for lint, and otherwise the channel of the release.
	Channels []*Channel
	// CoversAllServices means that findings about services outside the Channels are wanted too.
	CoversAllServices bool
	IsWayBack         bool
	Waivers           Waiver
	// Need returns the least number of processes that a colour of a service must have.
	Need func(service string, color sdk.Color) int
	// MayHaveNewCode reports whether a process may run code that the release has deployed.
	MayHaveNewCode func(sdk.Identity) bool
	// IsUnchanged selects the services that belong to their teams, and may have any version.
	IsUnchanged func(service string) bool
	// Deploys selects the services that the plan or the present deployment restarts.
	Deploys func(service string) bool
	// Changes selects the services whose code or configuration the release changes.
	Changes func(service string) bool
	// OptionalReferences is the field of the plan, also at the moments without a Plan.
	OptionalReferences []string

	Index *sdk.Index
	// IndexText is the stored index, and Documents has an entry for each channel in it.
	IndexText *string
	Documents []Document
	// Lost describes the documents of which Nacos lacks the revision that processes follow, by ID.
	Lost map[string]message.Message

	Reports    []sdk.Report
	Unreadable error // why some or all reports are missing
	// RegistryError says why the instances of the Channels are unknown.
	RegistryError error
	// Strays has the processes that were found in other namespaces.
	Strays []fleet.StrayProcess
	// Coverage includes what the brokers know of consumers without the SDK.
	Coverage coverage.Coverage
	// LostContexts is the result of [fleet.LostContexts].
	LostContexts map[string][]string
	// GroupChannels is known only in a preview.
	GroupChannels GroupChannels

	// LackingAbilities has a line for each ability that Nacos lacks.
	LackingAbilities error
	// ForbiddenAdminAPI is the refusal of the admin API of Nacos, with its remedy.
	ForbiddenAdminAPI error
	Host              Host
}

// Host is what the host of the runner has answered.
type Host struct {
	Deployment error // why deploy.command or deploy.url cannot work
	Variables  error // names the variables that gates and receivers of the plan lack
}

// Document is the stored text of a channel, which may be invalid.
type Document struct {
	Name, Text      string
	IndexedRevision int64
	ReadError       error // why the channel was not checked
	// LastText, LastRevision and LastAuthor describe the last entry of the history.
	LastText, LastAuthor string
	LastRevision         int64
	HistoryError         error
	ListError            error // names the lists of its rules that are missing or unfit
}

// Channel is a valid channel with the facts about it.
type Channel struct {
	*sdk.Channel

	// Added lists the services that the release adds or removes. An idle channel may not have them yet.
	Added []string
	// Reports has those of the snapshot's reports that concern the channel. If it is nil, all do.
	Reports []sdk.Report
	// Roster has the processes, and the hosts in the registry if that was read. The caller of [Run] holds its lock.
	Roster      *fleet.Roster
	Unconverged []fleet.Blocker
	// ListedAddresses has the addresses of the enabled instances in the registry, by service.
	ListedAddresses map[string][]string
	External        []fleet.ExternalService
	OldDubbo        []fleet.OldDubbo
	// ReleasedMixed lists the services that ran in several environments in an earlier release too.
	ReleasedMixed []string

	// NewColor is the colour that was deployed, or that gains traffic. Differences compares it with the other one.
	NewColor    sdk.Color
	Differences []difference.Difference
	// Revoked has the reasons for which the drain certificate of a colour was revoked.
	Revoked sdk.PerColor[[]fleet.Blocker]

	WrongJavaRules []string // the IDs of the rules that lack the conditions of the channel
	JavaRulesError error
	// OutdatedProxy says why the proxy does not follow the channel, and ProxyRemedy how to change that.
	OutdatedProxy error
	ProxyRemedy   message.Message
}

func (c *Channel) subject() string { return "channel " + c.Name }

// allServices returns the services that the channel has during the release.
func (c *Channel) allServices() []string {
	return slices.Concat(c.Services, slices.DeleteFunc(slices.Clone(c.Added), c.Has))
}

// reportsOf returns reports that include those of the channel's services.
func (s *Snapshot) reportsOf(c *Channel) []sdk.Report {
	if c.Reports != nil {
		return c.Reports
	}
	return s.Reports
}

// concerns reports whether findings about a service are wanted.
func (s *Snapshot) concerns(service string) bool {
	return s.CoversAllServices || slices.ContainsFunc(s.Channels, func(c *Channel) bool { return c.Has(service) || slices.Contains(c.Added, service) })
}

// channelCheck is a check of one channel. The subject of its findings is the channel, unless it sets another one.
type channelCheck func(*Snapshot, *Channel) []Finding

func eachChannel(find channelCheck) func(*Snapshot) []Finding {
	return func(s *Snapshot) (all []Finding) {
		for _, c := range s.Channels {
			for _, f := range find(s, c) {
				if f.Subject == "" {
					f.Subject = c.subject()
				}
				all = append(all, f)
			}
		}
		return all
	}
}

// eachFleet is like eachChannel for a check that needs [Channel.Roster].
func eachFleet(find channelCheck) func(*Snapshot) []Finding {
	return eachChannel(func(s *Snapshot, c *Channel) []Finding {
		if c.Roster == nil {
			return nil
		}
		return find(s, c)
	})
}

// withPlan is like eachChannel for a check that needs [Snapshot.Plan].
func withPlan(find channelCheck) func(*Snapshot) []Finding {
	return eachChannel(func(s *Snapshot, c *Channel) []Finding {
		if s.Plan == nil {
			return nil
		}
		return find(s, c)
	})
}

// waiversAt returns the waivers that count at a moment. A fix must be able to replace a release in any fleet.
func (s *Snapshot) waiversAt(at Moment) Waiver {
	switch {
	case at == Lint:
		return 0
	case at > Begin:
		return s.Waivers &^ ActivatesAnotherTime
	case len(s.Channels) > 0 && s.Channels[0].IsActive():
		return s.Waivers | ActivatesAnotherTime
	}
	return s.Waivers
}
