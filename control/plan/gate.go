package plan

import (
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"
)

// Defaults of the fields of a [Gate].
const (
	DefaultGateEvery    = 10 * time.Second
	DefaultGateTimeout  = 5 * time.Second
	DefaultGatePatience = time.Minute
	DefaultHeadroom     = 2.0
	DefaultTolerance    = 10 * basis // of a [Split]
	DefaultSplitSamples = 200
)

// The names of the gates that each plan has by default.
const (
	HeadroomName = "headroom"
	SplitName    = "split"
)

// SplitHold is the minimum hold time of a step in which the split can be measured. Processes
// measure for 5 s and report within 5 s more.
const SplitHold = 15 * time.Second

// Gate is a condition for a release to continue. Exactly one of Command, URL, Prometheus,
// ErrorLogs, Headroom, Split, WarmUp and Score is set.
type Gate struct {
	Name string `yaml:"name" json:"name"`
	// Command is a shell command. It gets the environment variables BLUE_GREEN_CHANNEL, _RELEASE,
	// _RELEASE_STAGE, _COLOR and _STEP. The gate passes if the command exits with 0.
	Command string `yaml:"command,omitempty" json:"command,omitempty"`
	// URL is requested with GET. The gate passes if the response status is 2xx.
	URL        string     `yaml:"url,omitempty" json:"url,omitempty"`
	Prometheus *Query     `yaml:"prometheus,omitempty" json:"prometheus,omitempty"`
	ErrorLogs  *ErrorLogs `yaml:"errorLogs,omitempty" json:"errorLogs,omitempty"`
	Headroom   *Headroom  `yaml:"headroom,omitempty" json:"headroom,omitempty"`
	Split      *Split     `yaml:"split,omitempty" json:"split,omitempty"`
	WarmUp     *WarmUp    `yaml:"warmUp,omitempty" json:"warmUp,omitempty"`
	Score      *Score     `yaml:"score,omitempty" json:"score,omitempty"`

	// In lists the phases in which the gate is checked. The gate is checked after each step of
	// these phases that changes the split, during the step's hold time, and must pass before the
	// next step. The defaults are:
	//
	//   - comparisons: ramping
	//   - headroom: draining and verifying
	//   - warm-up: ramping, balancing and returning
	//   - split: all phases
	//   - other gates: ramping and verifying
	In []Phase `yaml:"in,omitempty" json:"in,omitempty"`
	// Before means that the gate must also pass before the first step of each phase.
	Before bool `yaml:"before,omitempty" json:"before,omitempty"`
	// Every is the time between two checks; 0: [DefaultGateEvery].
	Every time.Duration `yaml:"every,omitempty" json:"every,omitempty"`
	// Timeout limits one check; 0: [DefaultGateTimeout].
	Timeout time.Duration `yaml:"timeout,omitempty" json:"timeout,omitempty"`
	// Bear is the number of consecutive failures that the gate tolerates. One more ends the step.
	Bear int `yaml:"bear,omitempty" json:"bear,omitempty"`
	// Patience is how long the release waits for missing data or a missing response; 0:
	// [DefaultGatePatience]. After that time, NoData and NoAnswer decide the result: fail (the
	// default) or pass. For a warm-up gate, Patience is the maximum duration of the warm-up.
	Patience time.Duration `yaml:"patience,omitempty" json:"patience,omitempty"`
	NoData   string        `yaml:"noData,omitempty" json:"noData,omitempty"`
	NoAnswer string        `yaml:"noAnswer,omitempty" json:"noAnswer,omitempty"`

	own bool // the plan has it by default
}

// The values of [Gate.NoData] and [Gate.NoAnswer].
const (
	Fail = "fail"
	Pass = "pass"
)

// Query is a query to a Prometheus server.
type Query struct {
	Address string `yaml:"address" json:"address"`
	// Query is an expression that returns numbers. It may contain the placeholders {{color}},
	// {{other}}, {{channel}} and {{release}}, which stand for the values of the step. If it returns
	// several results, all must be within the limits.
	Query string   `yaml:"query" json:"query"`
	Min   *float64 `yaml:"min,omitempty" json:"min,omitempty"`
	Max   *float64 `yaml:"max,omitempty" json:"max,omitempty"`
	// Worst is the value that scores 0 in a [Score]. Between Max (or Min) and Worst the score falls
	// linearly. Without Worst, each value outside the limits scores 0.
	Worst *float64 `yaml:"worst,omitempty" json:"worst,omitempty"`
	// Compare runs the query for both colours. Each result must be one number.
	Compare *Comparison `yaml:"compare,omitempty" json:"compare,omitempty"`
	// Samples is a query for the number of observations of each queried colour. Fewer than
	// MinSamples count as missing data.
	Samples    string  `yaml:"samples,omitempty" json:"samples,omitempty"`
	MinSamples float64 `yaml:"minSamples,omitempty" json:"minSamples,omitempty"`
}

// Comparison limits how much the value of the step's colour may exceed the value of the other
// colour. If both limits are set, the gate fails only if the value exceeds both, because small
// numbers have large ratios.
type Comparison struct {
	Ratio      *float64 `yaml:"ratio,omitempty" json:"ratio,omitempty"`
	Difference *float64 `yaml:"difference,omitempty" json:"difference,omitempty"`
}

// ErrorLogs limits the number of log records at level Error and above for requests of the colour,
// as the processes report it.
type ErrorLogs struct {
	// Max is the limit per minute, over all processes.
	Max *float64 `yaml:"max,omitempty" json:"max,omitempty"`
	// PerRequest is the limit per request of the colour.
	PerRequest *float64 `yaml:"perRequest,omitempty" json:"perRequest,omitempty"`
	// Warnings includes the records at level Warn.
	Warnings bool `yaml:"warnings,omitempty" json:"warnings,omitempty"`
}

// Headroom limits the load per process of the colour that gets more traffic in a step. A plan
// without such a gate has one with the defaults, named [HeadroomName].
type Headroom struct {
	// Off disables the gate.
	Off bool `yaml:"off,omitempty" json:"off,omitempty"`
	// Limit is the highest allowed load of a process. It is a multiple of the highest load that a
	// process of the service has shown; 0: [DefaultHeadroom].
	Limit float64 `yaml:"limit,omitempty" json:"limit,omitempty"`
	// Capacity is the number of requests per second that one process can handle, by service or
	// service/colour. It replaces the limit that is based on the load so far.
	Capacity map[string]float64 `yaml:"capacity,omitempty" json:"capacity,omitempty"`
	// InFlight is the same for the number of requests in flight.
	InFlight map[string]float64 `yaml:"inFlight,omitempty" json:"inFlight,omitempty"`
	// P99 is the highest 99th percentile of the request duration in a process at which its colour
	// may get more traffic, by service or service/colour. It replaces the default, which is Limit
	// times the median of the service's processes.
	P99 map[string]time.Duration `yaml:"p99,omitempty" json:"p99,omitempty"`
}

// Split limits the difference between the measured and the published share of a step. A plan
// without such a gate has one with the defaults, named [SplitName], in steps that are held for
// [SplitHold] or longer.
type Split struct {
	// Off disables the gate.
	Off bool `yaml:"off,omitempty" json:"off,omitempty"`
	// Tolerance is the largest allowed difference in percentage points, in addition to random
	// variation; 0: [DefaultTolerance].
	Tolerance Percent `yaml:"tolerance,omitempty" json:"tolerance,omitempty"`
	// MinSamples is the required number of requests; 0: [DefaultSplitSamples]. Fewer count as
	// missing data.
	MinSamples int `yaml:"minSamples,omitempty" json:"minSamples,omitempty"`
	// Arrivals measures all requests that arrive at the processes of each service, including those
	// from callers without the SDK, messages and timers. By default, the gate measures at the
	// processes where requests enter, and counts the colours that were drawn by the share.
	Arrivals bool `yaml:"arrivals,omitempty" json:"arrivals,omitempty"`
}

// WarmUp lists the conditions that the processes of a colour must meet before the colour is opened.
// Every condition that is set must be met.
type WarmUp struct {
	// Uptime is the minimum time since the start of each process.
	Uptime time.Duration `yaml:"uptime,omitempty" json:"uptime,omitempty"`
	// URL must return 2xx. The placeholders {{host}}, {{service}} and {{color}} stand for the
	// values of a process. With {{host}}, each process is checked.
	URL string `yaml:"url,omitempty" json:"url,omitempty"`
	// Command must exit with 0.
	Command string `yaml:"command,omitempty" json:"command,omitempty"`
}

// Score combines several gates. Each of them scores from 0 to 1, and the weighted mean must reach
// Floor.
type Score struct {
	Floor float64  `yaml:"floor" json:"floor"`
	Of    []Member `yaml:"of" json:"of"`
}

// Member is one gate of a [Score].
type Member struct {
	Name       string     `yaml:"name" json:"name"`
	Weight     float64    `yaml:"weight,omitempty" json:"weight,omitempty"` // 0: 1
	Floor      float64    `yaml:"floor,omitempty" json:"floor,omitempty"`   // minimum of the member's own score
	Command    string     `yaml:"command,omitempty" json:"command,omitempty"`
	URL        string     `yaml:"url,omitempty" json:"url,omitempty"`
	Prometheus *Query     `yaml:"prometheus,omitempty" json:"prometheus,omitempty"`
	ErrorLogs  *ErrorLogs `yaml:"errorLogs,omitempty" json:"errorLogs,omitempty"`
}

// Gate returns the member as a separate gate.
func (m *Member) Gate() *Gate {
	return &Gate{Name: m.Name, Command: m.Command, URL: m.URL, Prometheus: m.Prometheus, ErrorLogs: m.ErrorLogs}
}

var gateName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)

// gated lists the phases that can have gates.
var gated = []Phase{Draining, Ramping, Verifying, Balancing, Returning}

// phases returns the phases in which the gate is checked.
func (g *Gate) phases() []Phase {
	switch {
	case len(g.In) > 0:
		return g.In
	case g.Split != nil:
		return gated
	case g.Headroom != nil:
		return []Phase{Draining, Verifying}
	case g.WarmUp != nil:
		return []Phase{Ramping, Balancing, Returning}
	case g.Prometheus != nil && g.Prometheus.Compare != nil:
		return []Phase{Ramping}
	}
	return []Phase{Ramping, Verifying}
}

// before reports whether the gate is checked before a step of one of its phases.
func (g *Gate) before(s *Step, first bool) bool {
	switch {
	case g.Headroom != nil:
		return s.Kind == Share || s.Kind == Close
	case g.WarmUp != nil:
		return s.Kind == Open
	}
	return g.Before && first
}

// after reports whether the gate is checked during the hold time of a step of one of its phases.
func (g *Gate) after(s *Step) bool {
	if g.Split != nil {
		return s.Kind == Share && (s.Hold >= SplitHold || !g.own)
	}
	return g.Headroom == nil && g.WarmUp == nil && (s.Kind == Share || s.Kind == Person && s.Phase == Verifying)
}

// gate adds the indices of the gates to the steps.
func (p *Plan) gate(steps []Step) []Step {
	last := Phase("")
	for i := range steps {
		s := &steps[i]
		for n := range p.Gates {
			g := &p.Gates[n]
			if !slices.Contains(g.phases(), s.Phase) {
				continue
			}
			if g.after(s) {
				s.Gates = append(s.Gates, n)
			}
			if g.before(s, s.Phase != last) {
				s.Before = append(s.Before, n)
			}
		}
		last = s.Phase
	}
	return steps
}

// withOwn adds the default gates and removes those that are off. The default gates wait until the
// processes report their traffic. Processes of older versions never report it, so missing data does
// not stop a release.
func (p *Plan) withOwn() {
	if !slices.ContainsFunc(p.Gates, func(g Gate) bool { return g.Headroom != nil }) {
		p.Gates = append(p.Gates, Gate{Name: HeadroomName, Headroom: &Headroom{}, NoData: Pass, own: true})
	}
	if !slices.ContainsFunc(p.Gates, func(g Gate) bool { return g.Split != nil }) {
		p.Gates = append(p.Gates, Gate{Name: SplitName, Split: &Split{}, Patience: SplitHold, NoData: Pass, NoAnswer: Pass, own: true})
	}
	p.Gates = slices.DeleteFunc(p.Gates, func(g Gate) bool {
		return g.Headroom != nil && g.Headroom.Off || g.Split != nil && g.Split.Off
	})
}

func isHTTP(text string) bool {
	u, err := url.Parse(text)
	return err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Host != ""
}

func (p *Plan) validateGates(v *problems) {
	names := map[string]bool{}
	for i := range p.Gates {
		g, field := &p.Gates[i], fmt.Sprintf("gates[%d]", i)
		v.check(gateName.MatchString(g.Name), field+".name", "bad name %q (want %s)", g.Name, gateName)
		v.check(!names[g.Name], field+".name", "%q stands twice", g.Name)
		v.check(g.Name != HeadroomName || g.Headroom != nil, field+".name", "%q is that of the gate with headroom", g.Name)
		v.check(g.Name != SplitName || g.Split != nil, field+".name", "%q is that of the gate with split", g.Name)
		names[g.Name] = true
		g.validate(v, field)
	}
}

// Target returns the URL for one process.
func (w *WarmUp) Target(host, service, color string) string {
	return strings.NewReplacer("{{host}}", host, "{{service}}", service, "{{color}}", color).Replace(w.URL)
}

// PerProcess reports whether each process is checked separately.
func (w *WarmUp) PerProcess() bool { return strings.Contains(w.URL, "{{host}}") }
