package job

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/rules/portion"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// shardRamp is the part of the rules that divides the shards of a job between the colours.
type shardRamp struct {
	newCode sdk.Color // [sdk.Neutral]: the shards do not follow the share
	part    float64
}

func rampOf(rules *sdk.Rules, service, job string) (r shardRamp) {
	r.newCode, r.part = rules.ActiveChannel(service).RampOf(sdk.KindJob, service, job)
	return r
}

// includes reports whether a member gets shards by the share.
func (r shardRamp) includes(m Member) bool { return r.part > 0 && m.Color == r.newCode && m.Lane == "" }

// restrict returns open without the old code during the acceptance, unless the new code has no process. The
// definition of the new code then replaces a different one.
func (r shardRamp) restrict(members []Member, open func(Member) bool) func(Member) bool {
	isAccepting := func(m Member) bool { return r.includes(m) && open(m) }
	if r.part >= 1 && slices.ContainsFunc(members, isAccepting) {
		return isAccepting
	}
	return open
}

// assign returns the owner of each shard. The new code gets the first shards, and the open members the others.
func (a *Agreement) assign(members []Member, open func(Member) bool, r shardRamp) []string {
	total, rest, newCode := a.Definition.Items, a.nodes(members, open, ""), a.nodes(members, r.includes, "")
	if !hasOpenNode(newCode) {
		return Assign(a.Job, total, rest, a.Owners)
	}
	if oldCode := a.nodes(members, func(m Member) bool { return open(m) && !r.includes(m) }, ""); hasOpenNode(oldCode) {
		rest = oldCode
	}
	n := portion.Of(total, r.part)
	return slices.Concat(Assign(a.Job, n, newCode, a.Owners), Assign(a.Job, total-n, rest, a.Owners[min(n, len(a.Owners)):]))
}

func hasOpenNode(nodes []Node) bool {
	return slices.ContainsFunc(nodes, func(n Node) bool { return !n.Drained })
}

// NextOwners returns the member that runs each shard at the next trigger time, by [Member].ID; "" if there is none.
func (a *Agreement) NextOwners(rules *sdk.Rules, members []Member) []string {
	r := rampOf(rules, a.Service, a.Job)
	return a.assign(members, r.restrict(members, eligibilityFilter(rules, a.Service, "", nil)), r)
}
