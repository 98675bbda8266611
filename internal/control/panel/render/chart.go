package render

import (
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The size of a chart in SVG units.
const (
	chartWidth  = 640
	chartHeight = 220
	chartLeft   = 84
	chartRight  = chartWidth - 8
	chartTop    = 14
	chartBottom = chartHeight - 14
)

// chart is one chart of a page. All charts of a page share the same time axis.
type chart struct {
	Name          string               // key of its text
	LatestValues  sdk.PerColor[string] // the last values
	Label         string               // description for screen readers
	Width, Height int
	Left, Right   int
	Top, Bottom   int
	Curves        []chartCurve
	Grid          []gridLine
	StepMarks     []chartMark
}

// chartCurve is an SVG path with its CSS class.
type chartCurve struct{ Class, Path string }

type gridLine struct {
	Y    int
	Text string
}

// chartMark marks the beginning of a release step.
type chartMark struct {
	X    int
	Text string
}

// timeAxis is the time range of the charts.
type timeAxis struct{ begin, lastSample, end time.Time }

// newTimeAxis returns a range that covers all samples of a channel. It ends with the last
// one, so the charts change only when there is new data.
func newTimeAxis(c *state.Channel) (a timeAxis) {
	cover := func(t time.Time) {
		if a.begin.IsZero() || t.Before(a.begin) {
			a.begin = t
		}
		if t.After(a.lastSample) {
			a.lastSample = t
		}
	}
	if n := len(c.Shares); n > 0 {
		cover(c.Shares[0].Time)
		cover(c.Shares[n-1].Time)
	}
	if n := len(c.Loads); n > 0 {
		cover(c.Loads[0].Time)
		cover(c.Loads[n-1].Time)
	}
	a.end = a.lastSample
	if least := a.begin.Add(time.Minute); a.end.Before(least) {
		a.end = least
	}
	return a
}

func (a timeAxis) x(t time.Time) int {
	part := float64(t.Sub(a.begin)) / float64(a.end.Sub(a.begin))
	return int(math.Round(chartLeft + (chartRight-chartLeft)*part))
}

// newChart returns a chart without lines, from 0 to top.
func newChart(name string, top float64, text func(float64) string) chart {
	c := chart{Name: name, Width: chartWidth, Height: chartHeight, Left: chartLeft, Right: chartRight, Top: chartTop, Bottom: chartBottom}
	for _, part := range []float64{0, 0.5, 1} {
		c.Grid = append(c.Grid, gridLine{chartY(part), text(part * top)})
	}
	return c
}

// chartY returns the y coordinate of a value. part is the value divided by the top of the chart.
func chartY(part float64) int {
	return int(math.Round(chartBottom - min(1, part)*(chartBottom-chartTop)))
}

// maxInterpolatedGap is the longest time between two points that a line spans.
const maxInterpolatedGap = time.Minute

// curvePath returns the path of a line through n points. The line has a gap at each point that is NaN.
func (a timeAxis) curvePath(n int, top float64, point func(int) (time.Time, float64)) string {
	var path strings.Builder
	var last time.Time
	for i := range n {
		at, v := point(i)
		switch {
		case math.IsNaN(v):
			last = time.Time{}
			continue
		case at.Sub(last) <= maxInterpolatedGap:
			fmt.Fprintf(&path, "L%d %d", a.x(at), chartY(v/top))
		default:
			fmt.Fprintf(&path, "M%d %dh0", a.x(at), chartY(v/top)) // a dot if no point follows
		}
		last = at
	}
	return path.String()
}

// newShareChart draws blue's share of new requests: the published share in steps, and the measured
// one.
func (v *Views) newShareChart(c *state.Channel, a timeAxis) chart {
	out := newChart("share", 1, formatPercent)
	if len(c.Shares) == 0 {
		return out
	}
	var wanted strings.Builder
	last := c.Shares[0]
	fmt.Fprintf(&wanted, "M%d %d", a.x(last.Time), chartY(last.PublishedShare))
	measured := math.NaN()
	for _, s := range c.Shares {
		if s.PublishedShare != last.PublishedShare {
			fmt.Fprintf(&wanted, "H%dV%d", a.x(s.Time), chartY(s.PublishedShare))
			measured = math.NaN()
		}
		last = s
		if !math.IsNaN(s.MeasuredShare) {
			measured = s.MeasuredShare
		}
	}
	fmt.Fprintf(&wanted, "H%d", a.x(a.lastSample))
	area := fmt.Sprintf("%sV%dH%dZ", wanted.String(), chartBottom, a.x(c.Shares[0].Time))
	out.Curves = []chartCurve{
		{"area", area}, {"wanted", wanted.String()},
		{"measured", a.curvePath(len(c.Shares), 1, func(i int) (time.Time, float64) { return c.Shares[i].Time, c.Shares[i].MeasuredShare })},
	}
	is := v.Text("chart.unknown")
	if !math.IsNaN(measured) {
		is = formatPercent(measured)
	}
	out.LatestValues = sdk.PerColor[string]{Blue: formatPercent(last.PublishedShare), Green: is}
	out.Label = v.Text("chart.text", formatPercent(last.PublishedShare), is)
	return out
}

// roundUpScale returns the smallest of 1, 2 and 5 times a power of ten that is not below v.
func roundUpScale(v float64) float64 {
	power := math.Pow(10, math.Floor(math.Log10(v)))
	for _, n := range []float64{1, 2, 5} {
		if v <= n*power*(1+1e-9) {
			return n * power
		}
	}
	return 10 * power
}
