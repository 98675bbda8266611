package record

import (
	"errors"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/input/fields"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestLaterPlanIsReadOnlyIfItsUnknownFieldsExplainItsProblems(t *testing.T) {
	for _, tt := range []struct {
		plan       string
		isReadable bool
	}{
		{"deploy: {manual: true}\nquorum: 2\n", true},
		{"deploy: {helm: {chart: shop}}\n", true},
		{"deploy: {manual: true}\ngates: [{name: a, lag: 5}]\n", true},
		{"deploy: {manual: true}\ngates: [{name: a, lag: 5}, {name: b}]\n", false},
		{"deploy: {}\nquorum: 2\n", false},
		{"deploy: {manual: maybe, later: 1}\n", false},
	} {
		text, err := sdk.Render(map[string]any{"apiVersion": sdk.APIVersion, "program": "0.27.0", "state": State{Status: Running}, "plan": planHead + tt.plan})
		if err != nil {
			t.Fatal(err)
		}
		rec, err := Parse("shop", text)
		if (err == nil) != tt.isReadable {
			t.Fatalf("%q: got %v, want it to be readable: %t", tt.plan, err, tt.isReadable)
		}
		if err == nil {
			if err = rec.CheckMayRun(); !errors.Is(err, ErrIllegal) || rec.CheckInput(Rollback, nil) != nil {
				t.Fatalf("%q: got %v, want only the way back", tt.plan, err)
			}
		}
		if !strings.Contains(err.Error(), "0.27.0") {
			t.Errorf("%q: got %v, want the version that has begun the release", tt.plan, err)
		}
	}
}

func TestUnknownFieldsNeverFillTheRecord(t *testing.T) {
	_, text := renderBegun(t, shortestPlan, "")
	rec, err := Parse("shop", text+"later: "+strings.Repeat("x", fields.MaxSize)+"\n")
	if err != nil {
		t.Fatal(err)
	}
	if text, err := rec.Render(); err != nil || strings.Contains(text, "later") {
		t.Errorf("got %v, want a record without the field", err)
	}
}
