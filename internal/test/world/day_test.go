package world

import (
	"reflect"
	"slices"
	"strings"
	"testing"
)

func TestTextRepeatsEachDrawnDay(t *testing.T) {
	undrawn := slices.Clone(twistKinds)
	for seed := range uint64(200) {
		for _, want := range []Day{DrawDay(seed), DrawWorkload(seed, 16, seed%2 == 0)} {
			if got, err := ParseDay(want.String()); err != nil || !reflect.DeepEqual(got, want) {
				t.Fatalf("seed %d: got %v, %v; want %v", seed, got, err, want)
			}
			for _, p := range want.Pushes {
				for _, twist := range p.Twists {
					undrawn = without(undrawn, twist.Kind)
				}
			}
		}
	}
	if len(undrawn) > 0 {
		t.Errorf("got no day with %v", undrawn)
	}
}

func TestParseDayNamesTheMistake(t *testing.T) {
	for text, want := range map[string]string{
		"teams=2": "want 3 to 10", "rate=4": "no such setting", "d1@0s": `unknown service "d1"`, "a2@0s": `unknown service "a2"`,
		"a1": "invalid duration", "a1@0s,flood": `unknown twist "flood"`, "a1@0s,cancel/4": "missing unit",
	} {
		if _, err := ParseDay(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}
}
