package plan

import (
	"reflect"
	"slices"
	"strings"
	"testing"
)

// fieldsWithoutSideEffects lists the fields that make the runner execute no command, send no request and read
// no variable. The panel lets an operator begin a plan that has only these. Each entry is a single
// field, so that a new one in the same struct needs a decision.
var fieldsWithoutSideEffects = strings.Fields(`
	apiVersion channel release note first add remove replicas optionalReferences jitter traceURL idle keepAborted
	drain.steps drain.hold drain.manual ramp.steps ramp.hold ramp.manual
	balance.steps balance.hold balance.manual verify.manual verify.hold
	deploy.manual deploy.services deploy.timeout deploy.version deploy.versions deploy.warm deploy.batches.sizes deploy.batches.alive
	messages.ramp messages.only messages.except messages.migrate jobs.ramp jobs.only jobs.except
	deploy.controller.name deploy.controller.from deploy.controller.to
	waits.timeout waits.clientTimeout waits.quiet waits.linger waits.abortLimit waits.answer
	caps.share caps.services caps.windows.days caps.windows.from caps.windows.to caps.windows.zone
	gates.name gates.in gates.before gates.every gates.timeout gates.bear gates.patience gates.noData gates.noAnswer
	gates.errorLogs.max gates.errorLogs.perRequest gates.errorLogs.warnings
	gates.headroom.off gates.headroom.limit gates.headroom.capacity gates.headroom.inFlight gates.headroom.p99
	gates.split.off gates.split.tolerance gates.split.minSamples gates.split.arrivals
	drain.startRate ramp.startRate balance.startRate
	drain.maxHold ramp.maxHold balance.maxHold verify.maxHold verify.finalHold verify.witness gates.health.off gates.health.falseAborts
	gates.health.tolerance.failureRatio gates.health.tolerance.failureMargin gates.health.tolerance.crashes
	gates.health.expect gates.health.require gates.health.tolerance.latencyRatio gates.health.tolerance.latencyMargin
	gates.health.services.failureRatio gates.health.services.failureMargin gates.health.services.crashes
	gates.health.services.latencyRatio gates.health.services.latencyMargin
	gates.warmUp.uptime
	gates.score.floor gates.score.of.name gates.score.of.weight gates.score.of.floor
	gates.score.of.errorLogs.max gates.score.of.errorLogs.perRequest gates.score.of.errorLogs.warnings
`)

// underlyingStruct returns the struct that a field contains, also behind a pointer or in a list or map.
func underlyingStruct(t reflect.Type) (reflect.Type, bool) {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice || t.Kind() == reflect.Map {
		t = t.Elem()
	}
	isText := reflect.PointerTo(t).Implements(reflect.TypeFor[interface{ UnmarshalText([]byte) error }]())
	return t, t.Kind() == reflect.Struct && !isText
}

// walkFields calls visit with the name and the indices of each single field that a file can set.
func walkFields(t reflect.Type, prefix string, indices []int, visit func(name string, indices []int)) {
	for f := range t.Fields() {
		name, _, _ := strings.Cut(f.Tag.Get("yaml"), ",")
		if !f.IsExported() || name == "-" {
			continue
		}
		at := append(slices.Clip(indices), f.Index...)
		if inner, ok := underlyingStruct(f.Type); ok {
			walkFields(inner, prefix+name+".", at, visit)
		} else {
			visit(prefix+name, at)
		}
	}
}

// setNonZeroValue gives the field at the indices a value other than zero, and creates what leads to it.
func setNonZeroValue(v reflect.Value, indices []int) {
	switch v.Kind() {
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		setNonZeroValue(v.Elem(), indices)
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		setNonZeroValue(v.Index(0), indices)
	case reflect.Map:
		item := reflect.New(v.Type().Elem()).Elem()
		setNonZeroValue(item, indices)
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(reflect.ValueOf("x"), item)
	case reflect.Struct:
		if len(indices) > 0 {
			setNonZeroValue(v.Field(indices[0]), indices[1:])
		}
	case reflect.String:
		v.SetString("x")
	case reflect.Bool:
		v.SetBool(true)
	default:
		v.Set(reflect.ValueOf(1).Convert(v.Type()))
	}
}

// addDefaultsWithoutSideEffects gives the deployment, each gate and each member of a score a harmless kind if
// it has none.
func addDefaultsWithoutSideEffects(p *Plan) {
	p.Deploy.Manual = p.Deploy.Manual || p.Deploy.Method() == nil
	for i := range p.Gates {
		g := &p.Gates[i]
		if g.Condition() == nil {
			g.ErrorLogs = &ErrorLogs{}
		}
		if s := g.Score; s != nil && len(s.Of) > 0 && s.Of[0].Gate().Condition() == nil {
			s.Of[0].ErrorLogs = &ErrorLogs{}
		}
	}
}

// TestOnlyListedFieldsHaveNoSideEffects sets each field of a plan alone. A new field fails this test
// until IsHarmless refuses it or fieldsWithoutSideEffects lists it.
func TestOnlyListedFieldsHaveNoSideEffects(t *testing.T) {
	var seen []string
	walkFields(reflect.TypeFor[Plan](), "", nil, func(name string, indices []int) {
		seen = append(seen, name)
		p := &Plan{}
		setNonZeroValue(reflect.ValueOf(p).Elem(), indices)
		addDefaultsWithoutSideEffects(p)
		if got, want := p.IsHarmless(), slices.Contains(fieldsWithoutSideEffects, name); got != want {
			t.Errorf("a plan with %s: IsHarmless is %v, want %v", name, got, want)
		}
	})
	for _, name := range append([]string{"gates.warmUp.command", "gates.score.of.url", "stages.deploy.command"}, fieldsWithoutSideEffects...) {
		if !slices.Contains(seen, name) {
			t.Errorf("%s was not visited", name)
		}
	}
}

func TestAmbiguousPlanIsAssumedToHaveSideEffects(t *testing.T) {
	byHand := Deploy{Manual: true}
	for name, p := range map[string]*Plan{
		"no deployment":         {},
		"two deployments":       {Deploy: Deploy{Manual: true, Command: "true"}},
		"a gate without a kind": {Deploy: byHand, Gates: []Gate{{Name: "g"}}},
		"a gate with two kinds": {Deploy: byHand, Gates: []Gate{{Name: "g", Split: &Split{}, Command: "true"}}},
	} {
		if p.IsHarmless() {
			t.Errorf("%s: got harmless", name)
		}
	}
}
