package render

import (
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/live"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// channelsView is the data of the list of channels, without its rows.
type channelsView struct {
	IsEmpty          bool
	IsKnown          bool // the last round has read the channels
	ActiveCount      int
	WaitingCount     int // releases that wait for a user
	InvalidDocuments []error
}

// channelRow is a channel in the list.
type channelRow struct {
	Name            string
	Release         string
	Status          string
	StatusText      string
	Next            timeline.Action
	Headline        string
	Health          HealthView
	ShareText       string
	IsActive        bool
	ShareBar        []shareBarSegment
	ServiceCount    int
	FilterText      string // text for the filter
	StatusChangedAt time.Time
	NeedsOperator   bool
	Problem         message.Message
}

func (v *Views) renderChannels(s *state.Snapshot) []live.Fragment {
	data := channelsView{IsEmpty: len(s.Channels) == 0, IsKnown: s.Problem == nil && !s.StartedAt.IsZero(), InvalidDocuments: s.InvalidDocuments}
	rows := make([]channelRow, 0, len(s.Channels))
	for _, c := range s.Channels {
		n := v.newSummary(PageKey{}, c, nil)
		r := channelRow{
			Name: n.Channel, Release: n.Release, Status: n.Status, StatusText: n.StatusText, Next: n.Next, Headline: n.Headline, ShareText: n.ShareText, IsActive: n.IsActive, ShareBar: n.ShareBar,
			ServiceCount: len(c.Doc.Services), FilterText: strings.ToLower(n.Channel + " " + strings.Join(c.Doc.Services, " ")), StatusChangedAt: n.StatusChangedAt, Problem: c.Problem,
		}
		if n.Next.Command != "" {
			r.NeedsOperator = true
			data.WaitingCount++
		}
		if n.IsActive {
			r.Health = n.Health
			data.ActiveCount++
		}
		rows = append(rows, r)
	}
	return []live.Fragment{renderTable(v, "channels", data, rows, func(r channelRow) string { return rowID("channel", r.Name) })}
}

// sourceView is the data of a list that an option supplies, without its rows.
type sourceView struct {
	IsConnected, HasData, IsEmpty bool
	Problem                       error
}

func newSourceView[T any](f state.Result[[]T]) sourceView {
	return sourceView{f.IsConnected, f.HasData, len(f.Value) == 0, f.Problem}
}

// subscriptionRow is a subscription with its consumer groups in display order.
type subscriptionRow struct {
	state.Subscription
	Groups []state.ConsumerGroup
}

func (v *Views) renderMessages(f state.Result[[]state.Subscription]) live.Fragment {
	rows := make([]subscriptionRow, len(f.Value))
	for i, s := range f.Value {
		rows[i] = subscriptionRow{s, []state.ConsumerGroup{s.Base, s.Blue, s.Green}}
	}
	return renderTable(v, "messages", newSourceView(f), rows, func(r subscriptionRow) string {
		return rowID("subscription", r.Service+"/"+r.Group+"/"+r.Topic)
	})
}

// jobRow is a job in the list.
type jobRow struct {
	*status.Job
	RunningShards, UnreadableShards int
	LastRun                         time.Time
}

// ShownColors returns the colours to show for the job: blue, green, and neutral if it has processes.
func (r jobRow) ShownColors() (all []status.JobColor) {
	for _, c := range r.Colors {
		if c.Processes > 0 || c.Color != sdk.Neutral {
			all = append(all, c)
		}
	}
	return all
}

func (v *Views) renderJobs(f state.Result[[]status.Job]) live.Fragment {
	rows := make([]jobRow, len(f.Value))
	for i := range f.Value {
		r := jobRow{Job: &f.Value[i], LastRun: f.Value[i].LastFire()}
		for _, it := range r.Items {
			switch it.State {
			case status.ItemRunning:
				r.RunningShards++
			case status.ItemUnreadable:
				r.UnreadableShards++
			}
		}
		rows[i] = r
	}
	return renderTable(v, "jobs", newSourceView(f), rows, func(r jobRow) string { return rowID("job", r.Service+"/"+r.Job.Job) })
}
