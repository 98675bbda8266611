package preview

import (
	"strings"
	"testing"
	"time"
)

func TestReadTrafficAcceptsManyTimeFormats(t *testing.T) {
	want := time.Date(2026, 12, 24, 8, 0, 0, 0, time.UTC)
	for _, at := range []string{
		`"2026-12-24T08:00:00Z"`, `"2026-12-24 08:00:00"`, `"2026-12-24 08:00"`, `"2026-12-24T08:00"`, `"2026/12/24 8:00:00"`,
		`"2026-12-24T16:00:00.000+0800"`, `"2026-12-24 16:00:00+08"`, `"2026-12-24 16:00:00 +0800 CST"`, `"2026-12-24 08:00:00,000"`,
		`"2026-12-24 08:00:00 UTC"`, `"24/Dec/2026:16:00:00 +0800"`, `"Thu, 24 Dec 2026 08:00:00 GMT"`, `"2026年12月24日 08:00:00"`,
		`"20261224T080000Z"`, `20261224080000`, `1798099200`, `1798099200.000`, `"1798099200000"`, `1798099200000000`, `1798099200000000000`,
	} {
		if got, err := ReadTraffic(strings.NewReader(`{"at": ` + at + `}`)); err != nil || !got[0].At.Equal(want) {
			t.Errorf("%s: got %v, %v, want %v", at, got, err, want)
		}
	}
}

func TestReadTrafficConvertsScalarValues(t *testing.T) {
	got, err := ReadTraffic(strings.NewReader("{\n  \"seed\": \"7\", \"User\": 6222021234567890123,\n  \"attributes\": {\"vip\": true, \"age\": 18, \"city\": null}\n}\n"))
	if err != nil {
		t.Fatal(err)
	}
	if r := got[0]; *r.Seed != 7 || r.User != "6222021234567890123" || len(r.Attributes) != 2 || r.Attributes["vip"] != "true" || r.Attributes["age"] != "18" {
		t.Errorf("got %+v", r)
	}
}

func TestReadTrafficErrorsNameLineAndField(t *testing.T) {
	for text, want := range map[string]string{
		"{}\n" + `{"at": "yesterday"}`:                 `line 2: at: "yesterday" is not a time`,
		`{"at": "01/02/2026 08:00"}`:                   `line 1: at: "01/02/2026 08:00" does not begin with the year`,
		`{"at": "2026-12-24 08:00:00 CST"}`:            `line 1: at: "2026-12-24 08:00:00 CST" is not a time`,
		`{"at": 2026122408}`:                           `line 1: at: "2026122408" is ambiguous (a date with an hour, or a Unix time)`,
		"[\n{},\n\n" + `{"seed": 1.5}]`:                `line 4: seed: "1.5" is not a valid routing seed`,
		`[{}, {"calls": "order"}]`:                     `line 1: calls: "\"order\"" is not a list of services: want one such as ["order", "payment"] (request 2 of the line)`,
		`{"attributes": {"city": ["a"]}}`:              `line 1: attributes: city: "[\"a\"]" is not a single value`,
		`{"usr": "ann"}`:                               `line 1: usr: "usr" is not a field of a request: want seed, user, attributes, at or calls; did you mean user?`,
		"{}\n{\"seed\": 1\n{}\n":                       "line 2: not valid JSON",
		"[{},\n{\"seed\" 1}]":                          "line 2: not valid JSON",
		"[{},\n{}":                                     "line 2: not valid JSON",
		"{}\nnull":                                     `line 2: "null" is not a request`,
		"{}\n7":                                        `line 2: "7" is not a request`,
		"{}\n{\"user\": \"" + strings.Repeat("x", 1e5): "line 2: the request is larger than the limit of 64 KiB",
	} {
		if _, err := ReadTraffic(strings.NewReader(text)); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%.40q: got %v\nwant %s", text, err, want)
		}
	}
}

func FuzzReadTraffic(f *testing.F) {
	f.Add(`[{"seed": 7, "user": 1, "at": 1798099200.5, "attributes": {"a": null}, "calls": ["order"]}]` + "\n{}")
	f.Fuzz(func(t *testing.T, text string) {
		all, err := ReadTraffic(strings.NewReader(text))
		if err != nil && !strings.HasPrefix(err.Error(), "line ") {
			t.Errorf("got an error without a line: %v", err)
		}
		for _, r := range all {
			if r.Seed == nil {
				t.Errorf("got a request without a seed: %+v", r)
			}
		}
	})
}
