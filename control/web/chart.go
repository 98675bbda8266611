package web

import (
	"fmt"
	"math"
	"strings"
	"time"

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
	Now           sdk.PerColor[string] // the last values
	Label         string               // description for screen readers
	Width, Height int
	Left, Right   int
	Top, Bottom   int
	Lines         []chartLine
	Grid          []gridLine
	Marks         []chartMark
}

// chartLine is an SVG path with its CSS class.
type chartLine struct{ Class, Path string }

type gridLine struct {
	Y    int
	Text string
}

// chartMark marks the beginning of a release step.
type chartMark struct {
	X    int
	Text string
}

// axis is the time range of the charts.
type axis struct{ begin, last, end time.Time }

// newAxis returns a range that covers all samples and moments of a channel. It ends with the last
// one, so the charts change only when there is new data.
func newAxis(c *channel) (a axis) {
	cover := func(t time.Time) {
		if a.begin.IsZero() || t.Before(a.begin) {
			a.begin = t
		}
		if t.After(a.last) {
			a.last = t
		}
	}
	if n := len(c.samples); n > 0 {
		cover(c.samples[0].at)
		cover(c.samples[n-1].at)
	}
	if n := len(c.moments); n > 0 {
		cover(c.moments[0].at)
		cover(c.moments[n-1].at)
	}
	a.end = a.last
	if least := a.begin.Add(time.Minute); a.end.Before(least) {
		a.end = least
	}
	return a
}

func (a axis) x(t time.Time) int {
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

// bridged is the longest gap without a value that a line spans. Processes start a new measurement
// after each change of the rules.
const bridged = time.Minute

// curveOf returns the path of a line through n points. It skips points that are NaN.
func (a axis) curveOf(n int, top float64, point func(int) (time.Time, float64)) string {
	var path strings.Builder
	var last time.Time
	for i := range n {
		at, v := point(i)
		switch {
		case math.IsNaN(v):
			continue
		case at.Sub(last) <= bridged:
			fmt.Fprintf(&path, "L%d %d", a.x(at), chartY(v/top))
		default:
			fmt.Fprintf(&path, "M%d %dh0", a.x(at), chartY(v/top)) // a dot if no point follows
		}
		last = at
	}
	return path.String()
}

// shareChart draws blue's share of new requests: the published share in steps, and the measured
// one.
func (v *views) shareChart(c *channel, a axis) chart {
	out := newChart("share", 1, percent)
	if len(c.samples) == 0 {
		return out
	}
	var wanted strings.Builder
	last := c.samples[0]
	fmt.Fprintf(&wanted, "M%d %d", a.x(last.at), chartY(last.wanted))
	measured := math.NaN()
	for _, s := range c.samples {
		if s.wanted != last.wanted {
			fmt.Fprintf(&wanted, "H%dV%d", a.x(s.at), chartY(s.wanted))
		}
		last = s
		if !math.IsNaN(s.measured) {
			measured = s.measured
		}
	}
	fmt.Fprintf(&wanted, "H%d", a.x(a.last))
	area := fmt.Sprintf("%sV%dH%dZ", wanted.String(), chartBottom, a.x(c.samples[0].at))
	out.Lines = []chartLine{
		{"area", area}, {"wanted", wanted.String()},
		{"measured", a.curveOf(len(c.samples), 1, func(i int) (time.Time, float64) { return c.samples[i].at, c.samples[i].measured })},
	}
	is := v.say("chart.unknown")
	if !math.IsNaN(measured) {
		is = percent(measured)
	}
	out.Now = sdk.PerColor[string]{Blue: percent(last.wanted), Green: is}
	out.Label = v.say("chart.text", percent(last.wanted), is)
	return out
}

func percent(part float64) string {
	return strings.TrimSuffix(fmt.Sprintf("%.1f", 100*part), ".0") + "%"
}

// ceiling returns the smallest of 1, 2 and 5 times a power of ten that is not below v.
func ceiling(v float64) float64 {
	power := math.Pow(10, math.Floor(math.Log10(v)))
	for _, n := range []float64{1, 2, 5} {
		if v <= n*power*(1+1e-9) {
			return n * power
		}
	}
	return 10 * power
}
