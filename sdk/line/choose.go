package line

import (
	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Chooser selects the sets for new units of a line. It is immutable; its methods may be called
// concurrently.
type Chooser struct {
	document *Line
	rules    *sdk.Rules
}

// NewChooser returns a Chooser for a valid line and the lists that its rules name. The line must
// not change afterwards.
func NewChooser(l *Line, lists ...*condition.List) *Chooser {
	ch := l.Gray.toChannel(l.Name, l.Current, l.Percent)
	return &Chooser{l, sdk.NewRules(sdk.FromSource, sdk.Index{}, []*sdk.Channel{ch}).WithLists(lists...)}
}

// Choice is the selected set of one unit.
type Choice struct {
	Set      string     `json:"set"`
	Reason   sdk.Reason `json:"reason"` // entry:<rule>, ring:<ring>, key, or share
	Revision int64      `json:"revision"`
}

// Choose returns the set for a new unit. It is a pure function: the same arguments give the same
// result in every process.
func (c *Chooser) Choose(req sdk.Request) Choice {
	var room [1]sdk.Decision
	d := c.rules.DecideRoot(sdk.Caller{}, req, room[:0])[0]
	set := c.document.Current
	if setRoleOfColor(d.Color) == Previous {
		set = c.document.Previous
	}
	return Choice{set, d.Reason, c.document.Revision}
}

// View is the result of a rule for a unit, for display.
type View struct {
	Rule    string           `json:"rule"`
	Take    Pointer          `json:"take"`
	Answer  string           `json:"answer"`            // yes, no or unknown
	Skipped string           `json:"skipped,omitempty"` // reason for skipping the rule
	Lines   []condition.Line `json:"lines,omitempty"`
}

// Explain evaluates every rule and ring of the line for a unit and returns the results with the
// values that the rules see.
func (c *Chooser) Explain(req sdk.Request) []View {
	views := []View{}
	for _, e := range c.rules.ExplainEntry(c.document.Name, req) {
		v := View{e.Rule, setRoleOfColor(e.Color), e.Answer, e.Skipped, e.Lines}
		if v.Skipped != "" && c.rules.Channels()[0].Share.Of(e.Color) == 0 {
			v.Skipped = "no new unit of work uses the " + string(v.Take) + " set"
		}
		views = append(views, v)
	}
	return views
}
