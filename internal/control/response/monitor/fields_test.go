package monitor

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// These tests give each field of a state a value, so a new field is in them without an edit.

// fill sets all parts of a value to something else than zero.
func fill(t *testing.T, v reflect.Value) {
	switch v.Addr().Interface().(type) {
	case *time.Time:
		v.Set(reflect.ValueOf(time.Unix(1_800_000_000, 0).UTC()))
	case *message.Message:
		v.Set(reflect.ValueOf(message.Text("text")))
	case *response.ModeState:
		v.Set(reflect.ValueOf(response.InStop{Reason: message.Text("text")}))
	default:
		fillByKind(t, v)
	}
}

func fillByKind(t *testing.T, v reflect.Value) {
	switch kind := v.Kind(); {
	case kind == reflect.Struct:
		for _, field := range v.Fields() {
			fill(t, field)
		}
	case kind == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(t, v.Index(0))
	case kind == reflect.Map:
		key, value := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
		fill(t, key)
		fill(t, value)
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(key, value)
	case kind == reflect.String:
		v.SetString("text")
	case kind == reflect.Bool:
		v.SetBool(true)
	case v.CanInt(), v.CanUint(), v.CanFloat():
		v.Set(reflect.ValueOf(1).Convert(v.Type()))
	default:
		t.Fatalf("cannot fill a %s", v.Type())
	}
}

func filled[T any](t *testing.T) (value T) {
	fill(t, reflect.ValueOf(&value).Elem())
	return value
}

// differingFields returns the paths of the fields that differ, such as "Told.Phase".
func differingFields(a, b reflect.Value, path string) (paths []string) {
	if a.Kind() != reflect.Struct || a.Type() == reflect.TypeFor[time.Time]() || a.Type() == reflect.TypeFor[message.Message]() {
		if !reflect.DeepEqual(a.Interface(), b.Interface()) {
			return []string{strings.TrimPrefix(path, ".")}
		}
		return nil
	}
	for i := range a.NumField() {
		inner := path
		if field := a.Type().Field(i); !field.Anonymous {
			inner += "." + field.Name
		}
		paths = append(paths, differingFields(a.Field(i), b.Field(i), inner)...)
	}
	return paths
}

func lostFields(got, want any) []string {
	return differingFields(reflect.ValueOf(got), reflect.ValueOf(want), "")
}

func reload(t *testing.T, s State) State {
	text, err := yaml.Marshal(s.Stored())
	if err != nil {
		t.Fatal(err)
	}
	return load(t, string(text))
}

func TestEachFieldIsStored(t *testing.T) {
	s := filled[State](t)
	if lost := lostFields(reload(t, s), s); len(lost) > 0 {
		t.Errorf("the stored form loses %q; add them in stored.go", lost)
	}
	experiment := filled[response.InExperiment](t)
	experiment.Suspect = response.Load
	withholding := response.InExperiment{Move: experiment.Move, Suspect: response.Shared, HasHarmOutlasted: true}
	sparing := filled[response.InSparing](t)
	sparing.Color = sdk.Green
	for _, mode := range []response.ModeState{
		filled[response.InApproach](t), filled[response.InFallback](t), filled[response.InAvoidance](t), experiment, withholding, filled[response.InResumption](t),
		filled[response.InWitness](t), filled[response.InDismissal](t), sparing,
	} {
		s.Current = mode
		if got := reload(t, s).Current; got != mode {
			t.Errorf("got the stored mode %#v, want %#v", got, mode)
		}
	}
}

// notMerged lists the fields for which the stored value always holds.
var notMerged = []string{
	// The runner stores these before it acts on them, and the input of an operator may change them.
	"Current", "Approach", "Attempts", "MayWitness", "RestoredAt", "Cover", "Asked", "Accepted",
	// The runner stores these with its own changes. After that of an operator, it measures them again or does without.
	"BaselineEnd", "Excused", "RampTraffic", "Harm", "Told.Phase",
}

func TestEachFieldIsMergedOrListed(t *testing.T) {
	known := filled[State](t)
	lost := lostFields(State{}.WithMeasurementsOf(known), known)
	isPartOf := func(path, name string) bool { return strings.HasPrefix(path+".", name+".") }
	for _, path := range lost {
		if !slices.ContainsFunc(notMerged, func(name string) bool { return isPartOf(path, name) }) {
			t.Errorf("the input of an operator loses %s; merge it in WithMeasurementsOf, or list it in notMerged", path)
		}
	}
	for _, name := range notMerged {
		if !slices.ContainsFunc(lost, func(path string) bool { return isPartOf(path, name) }) {
			t.Errorf("%s is in notMerged, but it is merged or gone", name)
		}
	}
}
