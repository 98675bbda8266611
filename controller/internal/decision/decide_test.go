package decision

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// parseCode reads a text such as "a1 b2", with one letter for each service.
func parseCode(text string) Code {
	code := Code{}
	for word := range strings.FieldsSeq(text) {
		code[word[:1]] = word[1:]
	}
	return code
}

func describeDecision(d Decision) string {
	words := strings.Fields(string(d.Input))
	if d.IsUrgent {
		words = append(words, "at once")
	}
	if len(d.Interrupters) > 0 {
		words = append(words, "for "+strings.Join(d.Interrupters, "+"))
	}
	if len(d.Faulty) > 0 {
		words = append(words, "rejects "+strings.Join(d.Faulty, "+"))
	}
	if len(d.Postponed) > 0 {
		words = append(words, "postpones "+strings.Join(d.Postponed, "+"))
	}
	if d.IsRevert {
		words = append(words, "revert")
	}
	for _, service := range slices.Sorted(maps.Keys(d.Begin)) {
		words = append(words, service+d.Begin[service])
	}
	return strings.Join(words, " ")
}

func TestDecide(t *testing.T) {
	// The last release takes a and b from 1 to 2. The release before it has taken c from 0 to 1.
	const from, to, completed = "a1 b1 c1 d1", "a2 b2 c1 d1", plan.Phase("")
	abort, fail, unnamed := []record.Input{record.Abort, record.Done}, []record.Input{record.Fail}, &Blame{}
	for name, c := range map[string]struct {
		phase                 plan.Phase
		inputs                []record.Input
		blame                 *Blame // nil: the controller has interrupted the release
		templates             string
		invalid, down, faulty []string
		isAdopting            bool
		interruptions         int32 // of a and c
		want                  string
	}{
		"applied again":             {phase: plan.Ramping, templates: to},
		"push to another service":   {phase: plan.Ramping, templates: "a2 b2 c1 d2"},
		"another one is invalid":    {phase: plan.Ramping, templates: "a2 b2 c1", invalid: []string{"d"}},
		"one team reverts":          {phase: plan.Ramping, templates: "a1 b2 c1 d1", want: "abort at once for a"},
		"one team pushes again":     {phase: plan.Verifying, templates: "a3 b2 c1 d1", want: "abort at once for a"},
		"a member is invalid":       {phase: plan.Ramping, templates: "b2 c1 d1", invalid: []string{"a"}, want: "abort at once for a"},
		"revert of an earlier one":  {phase: plan.Ramping, templates: "a2 b2 c0 d1", want: "abort for c"},
		"revert of a restless team": {phase: plan.Ramping, templates: "a2 b2 c0 d1", interruptions: waitsAfter},
		"revert during a fix":       {phase: plan.Ramping, templates: "a2 b2 c0 d1", down: []string{"a", "b"}},
		"fix of an outage":          {phase: plan.Ramping, templates: "a2 b2 c1 d2", down: []string{"d"}, want: "abort for d"},
		"unrelated outage":          {phase: plan.Ramping, templates: "a2 b2 c1 d2", down: []string{"c"}},
		"failed":                    {phase: plan.Deploying, inputs: fail, faulty: []string{"a"}, templates: to},
		"failed, other push":        {phase: plan.Deploying, inputs: fail, faulty: []string{"a"}, templates: "a2 b2 c1 d2", want: "abort rejects a"},
		"failed, neighbour reverts": {phase: plan.Deploying, inputs: fail, faulty: []string{"a"}, templates: "a2 b1 c1 d1", want: "abort at once rejects a"},
		"failed, own push":          {phase: plan.Deploying, inputs: fail, faulty: []string{"a"}, templates: "a3 b2 c1 d1", want: "abort at once for a"},
		"failed for no service":     {phase: plan.Deploying, inputs: fail, templates: "a2 b2 c1 d2", want: "abort postpones a+b"},
		"a member goes down":        {phase: plan.Deploying, templates: to, down: []string{"a"}, want: "abort at once for a"},
		"a fix that has its share":  {phase: plan.Verifying, templates: to, down: []string{"a"}},
		"a further fix":             {phase: plan.Verifying, templates: "a2 b2 c1 d2", down: []string{"a", "b", "d"}, want: "abort for d"},

		"replaced without a":          {phase: plan.Ramping, inputs: abort, templates: "a1 b2 c1 d2", interruptions: 1, want: "a1 b2 c1 d1"},
		"replaced with a fix":         {phase: plan.Ramping, inputs: abort, templates: "a3 b2 c1 d2", interruptions: 1, want: "a3 b2 c1 d1"},
		"second push leaves":          {phase: plan.Ramping, inputs: abort, templates: "a4 b2 c1 d1", interruptions: 2, want: "a1 b2 c1 d1"},
		"second push makes room":      {phase: plan.Ramping, inputs: abort, templates: "a4 b1 c1 d2", interruptions: 2, want: "a1 b1 c1 d2"},
		"second push alone":           {phase: plan.Ramping, inputs: abort, templates: "a4 b1 c1 d1", interruptions: 2, want: "a4 b1 c1 d1"},
		"replaced by the revert":      {phase: plan.Ramping, inputs: abort, templates: "a2 b2 c0 d2", want: "revert a1 b1 c0 d1"},
		"fix before the revert":       {phase: plan.Ramping, inputs: abort, templates: "a2 b2 c0 d2", down: []string{"d"}, want: "a1 b1 c1 d2"},
		"fixes share a release":       {phase: plan.Ramping, inputs: abort, templates: "a2 b2 c0 d2", down: []string{"a", "d"}, want: "a2 b1 c1 d2"},
		"replaced during an adoption": {phase: plan.Ramping, inputs: abort, templates: "a1 b2 c1 d1", isAdopting: true, want: "a1 b2 c1 d1"},
		"all teams have reverted":     {phase: plan.Ramping, inputs: abort, templates: from, want: "give-up"},

		"aborted":                     {phase: plan.Ramping, inputs: abort, blame: unnamed, templates: to},
		"aborted, one team reverts":   {phase: plan.Ramping, inputs: abort, blame: unnamed, templates: "a1 b2 c1 d1"},
		"aborted, both revert":        {phase: plan.Ramping, inputs: abort, blame: unnamed, templates: from, want: "give-up"},
		"aborted, one team fixes":     {phase: plan.Ramping, inputs: abort, blame: unnamed, templates: "a3 b2 c1 d2", want: "a3 b1 c1 d2"},
		"unconnected to the cause":    {phase: plan.Ramping, inputs: abort, blame: &Blame{Cause: "a", Unconnected: []string{"b"}}, templates: to, want: "a1 b2 c1 d1"},
		"connected to the cause":      {phase: plan.Ramping, inputs: abort, blame: &Blame{Cause: "a"}, templates: to},
		"the cause is fixed":          {phase: plan.Ramping, inputs: abort, blame: &Blame{Cause: "a"}, templates: "a3 b2 c1 d1", want: "a3 b2 c1 d1"},
		"the fix is invalid":          {phase: plan.Ramping, inputs: abort, blame: &Blame{Cause: "a"}, templates: "b2 c1 d1", invalid: []string{"a"}},
		"only the neighbour changes":  {phase: plan.Ramping, inputs: abort, blame: &Blame{Cause: "a"}, templates: "a2 b3 c1 d1", want: "a1 b3 c1 d1"},
		"cause outside, one chain":    {phase: plan.Ramping, inputs: abort, blame: &Blame{Cause: "d", Unconnected: []string{"b"}}, templates: to, want: "a1 b2 c1 d1"},
		"cause outside, and no chain": {phase: plan.Ramping, inputs: abort, blame: &Blame{Cause: "d", Unconnected: []string{"a", "b"}}, templates: to},

		"accepted, one team reverts":      {phase: plan.Redeploying, templates: "a1 b2 c1 d1"},
		"accepted, both revert":           {phase: plan.Redeploying, templates: from, want: "rollback for a+b"},
		"late fix":                        {phase: plan.Balancing, templates: "a3 b2 c1 d1", down: []string{"a"}, want: "pause"},
		"late fix when paused":            {phase: plan.Balancing, inputs: []record.Input{record.Pause}, templates: "a3 b2 c1 d1", down: []string{"a"}, want: "a3 b2 c1 d1"},
		"fix during a revert's rollback":  {phase: completed, inputs: []record.Input{record.Rollback}, templates: "a1 b1 c1 d2", down: []string{"d"}, want: "pause"},
		"fix during a rejecting rollback": {phase: completed, inputs: []record.Input{record.Rollback}, blame: unnamed, templates: "a2 b2 c1 d2", down: []string{"d"}},
		"still going back":                {phase: completed, inputs: []record.Input{record.Rollback}, templates: "a1 b1 c1 d2"},

		"unchanged":                 {phase: completed, templates: to},
		"changed":                   {phase: completed, templates: "a3 b2 c1 e1", want: "a3 b2 c1 e1"},
		"invalid next to changed":   {phase: completed, templates: "a3 b2 c1", invalid: []string{"d"}, want: "a3 b2 c1 d1"},
		"one team goes back":        {phase: completed, templates: "a1 b2 c1 d2", want: "revert a1 b2 c1 d1"},
		"change during an adoption": {phase: completed, templates: "a3 b2 c1 d1", isAdopting: true},
		"revert during an adoption": {phase: completed, templates: "a3 b1 c1 d1", isAdopting: true, want: "revert a2 b1 c1 d1"},
		"fix during an adoption":    {phase: completed, templates: "a3 b2 c1 d2", down: []string{"d"}, isAdopting: true, want: "a2 b2 c1 d2"},
		"both teams go back":        {phase: completed, templates: "a1 b1 c1 d2", want: "rollback for a+b"},
	} {
		last := newProgressOf(t, "r1", Change{From: parseCode(from), To: parseCode(to)}).advanceTo(c.phase, c.inputs...)
		s := Situation{
			Templates: parseCode(c.templates), Invalid: c.invalid, Down: c.down, Faulty: c.faulty, IsChangingMembers: c.isAdopting, Last: last,
			Colors: sdk.PerColor[Code]{Blue: last.CodeOf(sdk.Blue), Green: last.CodeOf(sdk.Green)},
			Memory: Memory{History: map[string]History{"a": {Running: "1", Interruptions: c.interruptions}, "c": {Running: "1", Previous: "0", Interruptions: c.interruptions}}},
		}
		if c.blame == nil {
			s.Memory.InterruptedRelease = "r1"
		}
		s.Memory = s.Memory.Follow(last, func() Blame { return *c.blame })
		if got := describeDecision(Decide(s)); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestOnlyAFixOrTheRevertedVersionInterruptsARevert(t *testing.T) {
	for name, c := range map[string]struct {
		templates     string
		invalid, down []string
		inputs        []record.Input
		want          string
	}{
		"second revert":        {templates: "a1 b1"},
		"next commit":          {templates: "a3 b2"},
		"invalid template":     {templates: "b2", invalid: []string{"a"}},
		"removal":              {templates: "b2"},
		"the reverted version": {templates: "a2 b2", want: "abort at once for a"},
		"fix":                  {templates: "a1 b3", down: []string{"b"}, want: "abort for b"},
		"failed, next commit":  {templates: "a3 b2", inputs: []record.Input{record.Fail}, want: "abort at once for a"},
		"failed, other push":   {templates: "a1 b3", inputs: []record.Input{record.Fail}, want: "abort postpones a"},
	} {
		last := newProgressOf(t, "r1", Change{From: parseCode("a2 b2"), To: parseCode("a1 b2")}).advanceTo(plan.Ramping, c.inputs...)
		s := Situation{
			Templates: parseCode(c.templates), Invalid: c.invalid, Down: c.down, Last: last, Colors: sdk.PerColor[Code]{Blue: last.New(), Green: last.Old()},
			Memory: Memory{History: map[string]History{"a": {Running: "2", Previous: "1"}, "b": {Running: "2", Previous: "1"}}},
		}
		if got := describeDecision(Decide(s)); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestVersionThatArrivesWithoutAReleaseEndsEarlierRejections(t *testing.T) {
	m := Memory{RejectedEarlier: Rejections{{Service: "a", Version: "2", KeptVersion: "1", Release: "r1"}}}
	for running, want := range map[string]int{"a1": 1, "": 1, "a2": 0, "a3": 0} {
		if got := m.FollowColors(sdk.Both(parseCode(running))).RejectedEarlier; len(got) != want {
			t.Errorf("both colours run %q: got %v, want %d rejections", running, got, want)
		}
	}
}

func TestCodeThatATeamHasRevertedIsNewCodeAgain(t *testing.T) {
	last := newProgressOf(t, "r1", Change{From: parseCode("a2"), To: parseCode("a1")}).advanceTo("")
	s := Situation{Templates: parseCode("a2"), Colors: sdk.Both(last.New()), Last: last, Memory: Memory{History: map[string]History{"a": {Running: "2", Previous: "1"}}}}
	if got := describeDecision(Decide(s)); got != "a2" {
		t.Errorf("got %q, want an ordinary release of a2", got)
	}
}

func TestRejectionsOfAnEarlierControllerEndOneByOne(t *testing.T) {
	stored := Rejections{
		{Service: "a", Version: "2", KeptVersion: "1", Release: "r1"}, {Service: "n", Version: "1", Release: "r1"}, {Service: "r", KeptVersion: "1", Release: "r1"},
	}
	for templates, want := range map[string]string{"a2 n1": "", "a3 n1": "a3 r1", "a2 n2": "a1 n2 r1"} {
		s := Situation{Templates: parseCode(templates), Colors: sdk.Both(parseCode("a1 r1")), Memory: Memory{Rejected: stored}}
		if got := describeDecision(Decide(s)); got != want {
			t.Errorf("%s: got %q, want %q", templates, got, want)
		}
	}
}

func TestTableHasOneStateForEachService(t *testing.T) {
	last := newProgressOf(t, "r2", Change{From: parseCode("a1 b1 c1 d1 e1"), To: parseCode("a2 b1 c1 d1 e1")}).advanceTo(plan.Ramping)
	s := Situation{
		Templates: parseCode("a2 b1 c2 d2"), Invalid: []string{"e"}, Last: last, Colors: sdk.PerColor[Code]{Blue: last.New(), Green: last.Old()},
		Memory: Memory{Rejected: Rejections{{Service: "d", Version: "2", KeptVersion: "1", Release: "r1"}}},
	}
	var got []string
	for _, row := range s.Table() {
		got = append(got, fmt.Sprintf("%s %s %s→%s", row.Name, row.State, row.Running, row.Wanted))
	}
	if want := []string{"a InRelease 1→2", "b Current 1→1", "c Waiting 1→2", "d Rejected 1→2", "e Invalid 1→1"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
