package fleet

import (
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// ReportIndex finds the reports that concern a channel. A reader of all channels needs it, because its cost would
// otherwise be the number of channels times the number of processes. It is immutable.
type ReportIndex struct {
	reports   []sdk.Report
	byService map[string][]int    // positions in reports
	followers map[string][]string // by channel: the services whose reports name it
	revision  int64               // of the index of all channels
	all       Bystanders
}

// Bystanders counts the processes that have nothing to do with an idle channel.
type Bystanders struct {
	Processes int
	Behind    int // those that do not follow the present index of all channels
}

// IndexReports returns an index of the reports. revision is that of the index of all channels.
func IndexReports(reports []sdk.Report, revision int64) *ReportIndex {
	x := &ReportIndex{reports: reports, byService: map[string][]int{}, followers: map[string][]string{}, revision: revision}
	for i := range reports {
		service := reports[i].Identity.Service
		x.byService[service] = append(x.byService[service], i)
		for j := range reports[i].Channels {
			name := reports[i].Channels[j].Channel
			x.followers[name] = append(x.followers[name], service)
		}
	}
	x.all = x.count(reports)
	return x
}

func (x *ReportIndex) count(reports []sdk.Report) (n Bystanders) {
	for _, m := range ListProcesses(reports) {
		if n.Processes++; m.Report.Index < x.revision {
			n.Behind++
		}
	}
	return n
}

// InScope returns the reports of all services that the channel does not name as unrelated.
func (x *ReportIndex) InScope(ch *sdk.Channel) []sdk.Report {
	if ch.Reporting == nil {
		return x.reports
	}
	included := maps.Clone(x.byService)
	for _, service := range ch.Reporting.Unrelated {
		delete(included, service)
	}
	return x.OfServices(slices.AppendSeq(slices.Clone(ch.Services), maps.Keys(included)))
}

// OfIdleChannel returns the reports of the channel's services, of the services that still follow it, and of further
// services. It counts all other processes.
func (x *ReportIndex) OfIdleChannel(ch *sdk.Channel, further ...string) ([]sdk.Report, Bystanders) {
	reports := x.OfServices(slices.Concat(ch.Services, x.followers[ch.Name], further))
	own := x.count(reports)
	return reports, Bystanders{x.all.Processes - own.Processes, x.all.Behind - own.Behind}
}

// OfServices returns the reports of the services in their original order.
func (x *ReportIndex) OfServices(services []string) []sdk.Report {
	var positions []int
	for _, service := range slices.Compact(slices.Sorted(slices.Values(services))) {
		positions = append(positions, x.byService[service]...)
	}
	slices.Sort(positions)
	reports := make([]sdk.Report, len(positions))
	for i, at := range positions {
		reports[i] = x.reports[at]
	}
	return reports
}
