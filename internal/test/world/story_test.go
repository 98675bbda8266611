package world

import (
	"reflect"
	"strings"
	"testing"
)

func TestTextRepeatsEachDrawnStory(t *testing.T) {
	undrawn := eventKinds()
	for seed := range uint64(1000) {
		neighborhood, err := GoodNeighborhoods[seed%uint64(len(GoodNeighborhoods))].Draw(seed)
		if err != nil {
			t.Fatal(err)
		}
		for _, want := range []Story{Draw(seed), DrawTrain(seed), DrawNight(seed), neighborhood} {
			if got, err := Parse(want.String()); err != nil || !reflect.DeepEqual(got, want) {
				t.Fatalf("seed %d: got %v, %v; want %v", seed, got, err, want)
			}
			for _, e := range want.Events {
				delete(undrawn, e.Kind)
			}
		}
	}
	if len(undrawn) > 0 {
		t.Errorf("got no story with %v", sortedKeys(undrawn))
	}
}

func TestParseNamesTheMistake(t *testing.T) {
	for text, want := range map[string]string{
		"speed=3": `"speed=3": no such setting`, "rate=fast": `"rate=fast"`, "services=4": "1 to 3 services", "work=mail": `unknown work "mail"`,
		"flood@start": `unknown event "flood"`, "abort@noon": `unknown moment "noon"`, "outage/4@start": "missing unit", "bad:order@start": "unknown bad code",
		"bad:order-hides@start": "need the setting neighbors", "neighbors=loose team-release:stock@start": "need neighbors=apart", "neighbors=near": `unknown neighbors "near"`,
	} {
		if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}
}

func TestShrinkKeepsWhatMatters(t *testing.T) {
	s, err := Parse("rate=40 deploy=early work=jobs outage/2s@3 rollback@deploy-green+1s get@start")
	got := Shrink(s, func(s Story) bool { return s.Deploy == deployEarly && strings.Contains(s.String(), "rollback") })
	if want := "deploy=early rollback@deploy-green+1s"; err != nil || got.String() != want {
		t.Errorf("got %v, %v; want %s", got, err, want)
	}
}
