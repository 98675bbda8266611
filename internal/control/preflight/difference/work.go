package difference

import (
	"cmp"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/rules/portion"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// WorkName identifies a base consumer group or a job.
type WorkName struct {
	Kind          string // [sdk.KindMQ] or [sdk.KindJob]
	Service, Name string
}

// Work is a base consumer group or a job, as all its processes report it.
type Work struct {
	WorkName
	// Units is the number of queues of the largest topic, or the lowest number of shards in any process; 0: unknown.
	Units int
	// IsDivisible means that all processes can divide the work by the share.
	IsDivisible            bool
	IsBroadcast, IsOrdered bool
	// IsMigrated means that all topics of the group have coloured groups.
	IsMigrated bool
	// CopiesSettings means that a process can give the coloured groups the settings of the base group.
	CopiesSettings bool
	// Processes counts the processes that have the work.
	Processes sdk.PerColor[int]
}

// NeedsMigration reports whether the messages of the new code may go to the old code, although they need not.
func (w Work) NeedsMigration() bool { return w.CanHaveColors() && !w.IsMigrated }

// CanHaveColors reports whether the work is a base group of a kind that can be migrated.
func (w Work) CanHaveColors() bool { return w.Kind == sdk.KindMQ && !w.IsBroadcast && !w.IsOrdered }

// addWork adds the groups and jobs of a process.
func (c *Comparison) addWork(r *sdk.Report, in inventory.Inventory) {
	add := func(kind, name string, isDivisible bool) *Work {
		key := WorkName{kind, r.Identity.Service, name}
		if c.work[key] == nil {
			c.work[key] = &Work{WorkName: key, IsDivisible: true, IsMigrated: true}
		}
		w := c.work[key]
		w.IsDivisible, w.Processes = w.IsDivisible && isDivisible, w.Processes.With(r.Identity.Color, w.Processes.Of(r.Identity.Color)+1)
		return w
	}
	for name := range in.Jobs {
		w := add(sdk.KindJob, name, in.Shards[name] > 0)
		w.Units = min(cmp.Or(w.Units, in.Shards[name]), in.Shards[name])
	}
	type subscriber struct {
		Group          string `json:"group"`
		Mode           string `json:"mode"`
		CopiesSettings bool   `json:"copies"`
	}
	subscribers, _ := sdk.ReadSections[subscriber](r, inventory.SubscriberSection) // an invalid section counts as missing
	for name, g := range in.Groups {
		w := add(sdk.KindMQ, name, g.DividesQueues && !g.IsBroadcast)
		w.IsBroadcast = w.IsBroadcast || g.IsBroadcast
		for _, s := range subscribers {
			if s.Group == name {
				w.IsOrdered, w.CopiesSettings = w.IsOrdered || s.Mode == "ordered", w.CopiesSettings || s.CopiesSettings
			}
		}
		for _, topic := range g.Topics {
			w.Units, w.IsMigrated = max(w.Units, topic.Queues), w.IsMigrated && topic.HasColors
		}
	}
}

// Work returns the groups and jobs of both colours, sorted.
func (c *Comparison) Work() (all []Work) {
	for _, w := range c.work {
		all = append(all, *w)
	}
	slices.SortFunc(all, func(a, b Work) int {
		return cmp.Or(cmp.Compare(a.Service, b.Service), cmp.Compare(b.Kind, a.Kind), cmp.Compare(a.Name, b.Name))
	})
	return all
}

// UsesStandby reports whether [sdk.Channel.Standby] has an effect on the processes of a colour.
func (c *Comparison) UsesStandby(color sdk.Color) bool {
	return slices.ContainsFunc(c.Work(), func(w Work) bool { return w.Processes.Of(color) > 0 && (w.IsBroadcast || w.Kind == sdk.KindJob) })
}

// WorkRamp returns the value for [sdk.Channel.WorkRamp]: the wanted work that both colours can divide. Members with
// different subscriptions would skip each other's messages, so their group is left out. For services that cannot
// be compared now, the entries of the channel stay.
func (c *Comparison) WorkRamp(newCode sdk.Color, isWanted func(kind, service, name string) bool) *sdk.WorkRamp {
	divided := &sdk.WorkRamp{Color: newCode}
	if was := c.channel.WorkRamp; was != nil {
		isCompared := func(entry string) bool { return !c.absentServices[entry[:max(0, strings.LastIndexByte(entry, '/'))]] }
		divided.Groups, divided.Jobs = slices.DeleteFunc(slices.Clone(was.Groups), isCompared), slices.DeleteFunc(slices.Clone(was.Jobs), isCompared)
	}
	for _, w := range c.Work() {
		switch blue, green := c.inventories.Blue.groups[w.Name], c.inventories.Green.groups[w.Name]; {
		case !w.IsDivisible || w.Processes.Blue == 0 || w.Processes.Green == 0 || !isWanted(w.Kind, w.Service, w.Name):
		case w.Kind == sdk.KindJob:
			if c.joinsRamp(w, newCode) {
				divided.Jobs = append(divided.Jobs, w.Service+"/"+w.Name)
			}
		case blue.covers(green) && green.covers(blue):
			divided.Groups = append(divided.Groups, w.Service+"/"+w.Name)
		}
	}
	if len(divided.Groups)+len(divided.Jobs) == 0 {
		return nil
	}
	return divided
}

// joinsRamp reports whether a job follows the present share. The processes give the new code at least one shard of a
// listed job, so the job is listed only when the share is a whole shard. It then stays in the list until the colour is
// opened again: if the share falls back, its next run must still decide on a failed one.
func (c *Comparison) joinsRamp(job Work, newCode sdk.Color) bool {
	ch := c.channel
	hasJoined := ch.WorkRamp != nil && slices.Contains(ch.WorkRamp.Jobs, job.Service+"/"+job.Name)
	if stage := ch.StageOf(newCode); stage == sdk.Full || hasJoined && stage != sdk.Registered {
		return true
	}
	return portion.IsWhole(job.Units, ramp.PartOf(ch.Share, newCode))
}
