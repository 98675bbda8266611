package outcome

import (
	"testing"
	"time"
)

func TestEachKindHasAMeaning(t *testing.T) {
	for k := range kindCount {
		if m := meanings[k]; m.role == 0 || m.work > Log || m.scope > FullScope || k.IsEvent() != (m.measure != "") {
			t.Errorf("kind %d: got %+v, want a role, a basic kind, a scope within the full one, and a measure only for an event", k, m)
		}
	}
	if later := kindCount; later.Base() != later || later.Effect(Counts{Ended: 1}, FullScope).Ended != 0 {
		t.Error("the kind of a later version counts as known work")
	}
}

func TestEffectDependsOnTheScope(t *testing.T) {
	type effect [2]int64 // requests and failures
	for k, want := range map[Kind][4]effect{
		Call:       {{7, 7}, {7, 7}, {7, 7}, {7, 7}},
		outerCall:  {{0, 0}, {7, 7}, {7, 7}, {7, 7}},
		cutCall:    {{7, 0}, {7, 0}, {7, 7}, {7, 7}},
		midwayCall: {{7, 0}, {7, 0}, {7, 0}, {7, 7}},
		Canceled:   {{0, 0}, {0, 0}, {0, 7}, {0, 7}},
		Retracted:  {{0, 0}, {0, 0}, {0, -7}, {0, -7}},
		Left:       {},
	} {
		for i, scope := range []Scope{0, WithOuter, WithDelivery, WithMidway} {
			if got := k.Effect(Counts{Ended: 7, Failed: 7}, scope); (effect{got.Ended, got.Failed}) != want[i] {
				t.Errorf("kind %d in scope %d: got %+v, want %v", k, scope, got, want[i])
			}
		}
	}
}

func TestHistoryTellsItsScope(t *testing.T) {
	for _, scope := range []Scope{WithDelivery, FullScope, FullScope + 4} {
		h, err := Parse(History{CompleteUntil: time.Unix(1, 0), CountsDelivery: true, LaterScopes: scope - WithDelivery}.Text())
		if err != nil || h.Scope() != scope {
			t.Errorf("got the scope %d, %v; want %d", h.Scope(), err, scope)
		}
	}
}
