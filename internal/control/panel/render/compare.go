package render

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// compareView is the data of the comparison of blue and green.
type compareView struct {
	Channel, Service  string
	HasData           bool
	HasBaseline       bool
	HealthState       verdict.State // of the service
	Verdict           string
	Caption           string
	LatestAt          time.Time // of the latest loads
	Begin, End        time.Time
	Charts            []chart   // the first one shows the share
	MissingMetrics    string    // names of the figures that no process reports
	BacklogMeasuredAt time.Time // when the brokers were asked for the oldest backlog; zero: none is known
	Source            string    // where the other values come from
	MeasuredAt        time.Time // time of the values that do not come from the reports; zero: there are none
	Problem           error     // why such values are missing
	Columns           []string
	Rows              []compareRow
	OmittedCount      int
}

// compareRow is a service with the values of both colours for each column.
type compareRow struct {
	Service     string
	IsChanged   bool
	HealthState verdict.State
	Verdict     string
	Cells       []sdk.PerColor[string]
}

// maxComparedServices limits the services in the table, unless the release has more in its own table.
const maxComparedServices = 12

// newCompareView returns the comparison for the whole channel, or for one of its services.
func (v *Views) newCompareView(c *state.Channel, service string) compareView {
	out := compareView{Channel: c.Doc.Name, Service: service}
	row := slices.Index(c.Doc.Services, service) + 1
	if len(c.Shares) == 0 && len(c.Loads) == 0 || service != "" && row == 0 {
		return out
	}
	a := newTimeAxis(c)
	out.HasData, out.Begin, out.End = true, a.begin, a.lastSample
	marks := v.newStepMarks(c, a)
	out.Charts = append(out.Charts, v.newShareChart(c, a))
	if len(c.Loads) > 0 && row < len(c.Loads[0].Rows) {
		v.addLoads(&out, c, row, a)
	}
	for i := range out.Charts {
		out.Charts[i].StepMarks = marks
	}
	return out
}

// addLoads adds the measured figures of a row: row 0 is the channel, the others are its services.
func (v *Views) addLoads(out *compareView, c *state.Channel, row int, a timeAxis) {
	last := c.Loads[len(c.Loads)-1]
	out.LatestAt = last.Time
	var h *verdict.Health
	if c.Board != nil {
		h = c.Board.Health
	}
	out.Caption, out.HasBaseline = v.Text("compare.past"), baselineOf(c, row).RequestRate > 0
	if c.Doc.IsActive() {
		if out.Caption = v.Text("compare.customers"); row > 0 {
			out.Caption = v.Text("compare.service")
		}
		out.HealthState, out.Verdict = v.serviceHealth(h, out.Service)
	}
	var missing []string
	for _, m := range comparedMetrics() {
		name := v.Text("compare.of." + m.name)
		if is, top := v.newLoadChart(c, m, row, a); top {
			out.Charts = append(out.Charts, is)
			out.Columns = append(out.Columns, name)
		} else if row == 0 && len(c.LoadSource.ExternalMetrics) > 0 && slices.Contains(c.LoadSource.ExternalMetrics[0], m.name) {
			out.Columns = append(out.Columns, name) // external loads have no sum to draw
		} else if m.name != state.MetricBacklog || c.Backlogs != nil {
			missing = append(missing, name)
		}
	}
	out.MissingMetrics = strings.Join(missing, v.Text("compare.and"))
	if out.BacklogMeasuredAt = c.Backlogs.Sum(c.Doc.Services...).MeasuredAt; row > 0 {
		out.BacklogMeasuredAt = c.Backlogs.Sum(out.Service).MeasuredAt
	}
	v.describeSource(out, c.LoadSource, row, len(c.Doc.Services))
	if row > 0 || !c.Doc.IsActive() {
		return
	}
	released := releasedServices(c).Rows
	rows, most := rankServices(last, c.Doc.Services, h, released), max(maxComparedServices, len(released))
	out.OmittedCount = len(rows) - most
	for _, i := range rows[:min(len(rows), most)] {
		r := compareRow{Service: c.Doc.Services[i-1]}
		r.IsChanged = slices.ContainsFunc(released, func(s timeline.Service) bool { return s.Name == r.Service && s.IsChanged })
		r.HealthState, r.Verdict = v.serviceHealth(h, r.Service)
		for _, m := range comparedMetrics() {
			if slices.Contains(out.Columns, v.Text("compare.of."+m.name)) {
				r.Cells = append(r.Cells, m.formatBothColors(last.Rows[i]))
			}
		}
		out.Rows = append(out.Rows, r)
	}
}

// describeSource says where the values of a row come from.
func (v *Views) describeSource(out *compareView, from state.LoadSource, row, services int) {
	out.Source, out.Problem = v.Text("compare.reports"), from.Problem
	if row >= len(from.ExternalMetrics) || len(from.ExternalMetrics[row]) == 0 {
		return
	}
	var names []string
	for _, name := range from.ExternalMetrics[row] {
		names = append(names, v.Text("compare.of."+name))
	}
	all := strings.Join(names, v.Text("compare.and"))
	out.MeasuredAt, out.Source = from.MeasuredAt, v.Text("compare.prometheus", all)
	if row == 0 && from.ExternalServices < services {
		out.Source = v.Text("compare.prometheus.part", all, from.ExternalServices, services)
	}
}

// newLoadChart draws one line for each colour. hasValues reports whether there is any value.
func (v *Views) newLoadChart(c *state.Channel, m metric, row int, a timeAxis) (out chart, hasValues bool) {
	top := m.minAxisMaximum
	for _, at := range c.Loads {
		for _, color := range sdk.Colors {
			if is := m.value(at.Rows[row].Of(color)); !math.IsNaN(is) {
				top, hasValues = max(top, is), true
			}
		}
	}
	usual := m.value(baselineOf(c, row))
	top = roundUpScale(max(top, state.ZeroIfNaN(usual)))
	out = newChart(m.name, top, m.format)
	if !math.IsNaN(usual) {
		out.Curves = append(out.Curves, chartCurve{"baseline", fmt.Sprintf("M%d %dH%d", chartLeft, chartY(usual/top), chartRight)})
	}
	for _, color := range sdk.Colors {
		path := a.curvePath(len(c.Loads), top, func(i int) (time.Time, float64) {
			return c.Loads[i].Time, m.value(c.Loads[i].Rows[row].Of(color))
		})
		out.Curves = append(out.Curves, chartCurve{color.String(), path})
	}
	out.LatestValues = m.formatBothColors(c.Loads[len(c.Loads)-1].Rows[row])
	out.Label = v.Text("compare.label", v.Text("compare.of."+m.name), out.LatestValues.Blue, out.LatestValues.Green)
	return out, hasValues
}

// baselineOf returns the load of a row before the first drain. Its rate is that of one colour.
func baselineOf(c *state.Channel, row int) state.Load {
	unknown := math.NaN()
	l := state.Load{RequestRate: unknown, FailureRatio: unknown, ErrorLogRatio: unknown, P50: unknown, P99: unknown, Backlog: unknown}
	if c.Release == nil || c.Release.Release() != c.Doc.Release.ID {
		return l
	}
	usual := c.Release.Baseline(append([]string{""}, c.Doc.Services...)[row])
	if usual.Rate > 0 {
		l.RequestRate, l.FailureRatio = usual.Rate/2, usual.Failed
	}
	if usual.P50 > 0 {
		l.P50 = usual.P50.Seconds()
	}
	return l
}

// formatBothColors returns the formatted values of both colours.
func (m metric) formatBothColors(is sdk.PerColor[state.Load]) (out sdk.PerColor[string]) {
	for _, c := range sdk.Colors {
		text := "–"
		if n := m.value(is.Of(c)); !math.IsNaN(n) {
			text = m.format(n)
		}
		out = out.With(c, text)
	}
	return out
}

// serviceHealth returns the verdict on one service. h may be nil.
func (v *Views) serviceHealth(h *verdict.Health, service string) (verdict.State, string) {
	if h == nil || service == "" {
		return "", ""
	}
	state := h.Services[service]
	switch i := slices.IndexFunc(h.Findings, func(f verdict.Finding) bool { return f.Service == service }); {
	case i < 0:
	case h.Findings[i].IsPassedOn:
		return state, v.Text("compare.is.passed-on")
	case h.Findings[i].IsBrokenInBoth():
		return state, v.Text("compare.is.broken")
	}
	return state, v.Text("compare.is." + string(state))
}

// newStepMarks returns a mark for each event of the release. Without a plan, it marks each
// change of the share.
func (v *Views) newStepMarks(c *state.Channel, a timeAxis) (marks []chartMark) {
	add := func(at time.Time, text string) {
		if !at.Before(a.begin) && !at.After(a.lastSample) {
			marks = append(marks, chartMark{a.x(at), text})
		}
	}
	if t := c.Timeline(); t != nil {
		for _, e := range t.Events {
			add(e.At, v.Translate(e.Text))
		}
		return marks
	}
	for i := 1; i < len(c.Shares); i++ {
		if s := c.Shares[i]; s.PublishedShare != c.Shares[i-1].PublishedShare {
			add(s.Time, formatPercent(s.PublishedShare))
		}
	}
	return marks
}
