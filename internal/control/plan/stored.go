package plan

import (
	"cmp"
	"errors"
	"reflect"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/input/fields"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/unknown"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ParseStored reads one stage of the plan of a stored release. A field that is left out means what it meant before plans
// had defaults: no ramp, no hold, no ramp or migration of messages and jobs, and a witness. It accepts the fields of later
// versions; see [Plan.UnknownFields].
func ParseStored(text, stage string, s Supplement) (*Plan, error) {
	whole := &Plan{}
	if err := sdk.ReadStrict(text, whole); err != nil {
		if whole = readLaterPlan(text); whole == nil {
			return nil, message.AboutPlan.NewError(err)
		}
	}
	p, err := whole.selectStage(stage)
	if err != nil {
		return nil, err
	}
	p.Verify.Witness = cmp.Or(p.Verify.Witness, new(!s.ForbidsWitness))
	p.Idle, p.KeepAborted = s.IsIdle, s.KeepsAborted
	if s.MigratesByDefault {
		p.migrateByDefault()
	}
	p.applyDefaults()
	return p, nil
}

// UnknownFields returns the fields of a stored plan that only a later version knows, such as gates[0].lag. No runner
// may lead such a plan forward. Its steps are the right ones, because no new field may change them.
func (p *Plan) UnknownFields() []string { return p.unknownFields }

// readLaterPlan reads a plan without its unknown fields. It returns nil if the plan has a problem that they do not
// explain. They explain one in their own part of the plan, as in a gate of a new kind.
func readLaterPlan(text string) *Plan {
	p := &Plan{}
	tree, problems := fields.Read(text, p, fields.Mode{Typed: true})
	if len(problems) > 0 {
		return nil
	}
	p.unknownFields = unknown.Names(tree, reflect.TypeFor[Plan]())
	isUnexplained := func(err error) bool {
		problem, ok := errors.AsType[*sdk.FieldError](err)
		return !ok || !slices.ContainsFunc(p.unknownFields, func(name string) bool {
			part := name[:strings.LastIndex(name, ".")+1]
			return part != "" && strings.HasPrefix(problem.Field+".", part)
		})
	}
	if len(p.unknownFields) == 0 || slices.ContainsFunc(unwrapJoined(p.Validate()), isUnexplained) {
		return nil
	}
	return p
}
