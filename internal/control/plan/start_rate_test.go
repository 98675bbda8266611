package plan

import (
	"strings"
	"testing"
)

func TestStartRateIsValidated(t *testing.T) {
	for fields, want := range map[string]string{
		"ramp: {startRate: -1, steps: [5]}":                                              "not a positive number",
		"ramp: {startRate: 2, steps: []}":                                                "needs a step",
		"drain: {startRate: 2, steps: [5]}":                                              "only to ramp",
		"balance: {startRate: 2, steps: [5]}":                                            "only to ramp",
		"ramp: {startRate: 2, steps: [5]}\ngates: [{name: health, health: {off: true}}]": "needs the health gate",
	} {
		_, err := Parse("apiVersion: bluegreen/v1\nchannel: shop\nrelease: v2\nfirst: blue\ndeploy: {manual: true}\n" + fields)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", fields, err, want)
		}
	}
}
