package value

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/test/property"
)

func TestDuration(t *testing.T) {
	for text, want := range map[string]string{
		"2m": "2m0s", "0": "0s", " 5min ": "5m0s", "5 minutes": "5m0s", "1 h 30 min": "1h30m0s", "1.5h": "1h30m0s", "90 SEC": "1m30s", "7d": "168h0m0s", "10分钟": "10m0s", "-3s": "-3s", "-2min": "-2m0s",
		"120":          `"120" has no unit: want 120s or 120m`,
		"5x":           `"5x" has an unknown unit "x": want a duration such as 30s, 5m or 1h30m`,
		"5M":           `"5M" has an unknown unit "M": want a duration such as 30s, 5m or 1h30m`,
		"soon":         `"soon" is not a duration: want a duration such as 30s, 5m or 1h30m`,
		"":             `"" is not a duration: want a duration such as 30s, 5m or 1h30m`,
		"1,5h":         `"1,5h" is not a duration: want a duration such as 30s, 5m or 1h30m`,
		"99999999999d": `"99999999999d" is not a duration: want a duration such as 30s, 5m or 1h30m`,
	} {
		checkParsed(t, text, want, Duration)
	}
}

func TestTime(t *testing.T) {
	at := func(text string) (string, error) {
		v, err := Time(text)
		return v.Format(time.RFC3339), err
	}
	for text, want := range map[string]string{
		"2027-12-24": "2027-12-24T00:00:00Z", " 2027-12-24 ": "2027-12-24T00:00:00Z", "2027/1/2": "2027-01-02T00:00:00Z", "2027-12-24 08:00": "2027-12-24T08:00:00Z",
		"2027-12-24T08:00:00+08:00": "2027-12-24T08:00:00+08:00",
		"24.12.2027":                `"24.12.2027" does not begin with the year, so the order of day and month is ambiguous: want a date such as 2026-12-24, or a time such as 2026-12-24T08:00:00Z`,
		"01/02/2027":                `"01/02/2027" does not begin with the year, so the order of day and month is ambiguous: want a date such as 2026-12-24, or a time such as 2026-12-24T08:00:00Z`,
	} {
		checkParsed(t, text, want, at)
	}
}

func TestNumbers(t *testing.T) {
	for text, want := range map[string]string{
		"12": "12", " 12 ": "12", "12.0": "12", "1e3": "1000",
		"12.5": `"12.5" is not a whole number: want an integer such as 12`, "many": `"many" is not a number: want a whole number such as 12`,
		"1,000":       `"1,000" is an ambiguous number: want a whole number such as 12, without commas`,
		"6.22202E+18": `"6.22202E+18" is too large, or was rounded: want a whole number such as 12`,
	} {
		checkParsed(t, text, want, Whole)
	}
	for text, want := range map[string]string{"5": "5", "5 %": "5", "0.5%": "0.5", "5％": "5", "x%": `"x%" is not a percentage: want a number such as 5 or 0.5`} {
		checkParsed(t, text, want, Percent)
	}
	for text, want := range map[string]string{"2.5": "2.5", "2,5": `"2,5" has a comma: want a decimal point, as in 2.5`, "NaN": `"NaN" is not a number: want a number such as 2.5`} {
		checkParsed(t, text, want, Number)
	}
	for text, want := range map[string]string{"True": "true", " yes": "true", "off": "false", "0": "false", "ture": `"ture" is neither true nor false: want true or false; did you mean true?`} {
		checkParsed(t, text, want, Bool)
	}
}

func checkParsed[T any](t *testing.T, text, want string, read func(string) (T, error)) {
	t.Helper()
	v, err := read(text)
	got := fmt.Sprint(v)
	if err != nil {
		got = err.Error()
	}
	if got != want {
		t.Errorf("%q: got %s, want %s", text, got, want)
	}
}

func TestNearestWord(t *testing.T) {
	for text, want := range map[string]string{
		"bleu": "blue", "Gren": "green", "paymnet": "payment", "red": "", "x": "", "": "", strings.Repeat("long", 100): "",
	} {
		if got := Nearest(text, "blue", "green", "payment"); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestLists(t *testing.T) {
	for _, tt := range []struct {
		text        string
		list, names []string
	}{
		{"order,payment", []string{"order", "payment"}, []string{"order", "payment"}},
		{"sofa, desk,", []string{"sofa", "desk"}, []string{"sofa", "desk"}},
		{"order\npayment\r\n\n", []string{"order", "payment"}, []string{"order", "payment"}},
		{"杭州，上海、宁波", []string{"杭州", "上海", "宁波"}, []string{"杭州", "上海", "宁波"}},
		{"New York, Rome", []string{"New York", "Rome"}, []string{"New", "York", "Rome"}},
		{`"a,b" , "c ""d"""`, []string{"a,b", `c "d"`}, []string{"a,b", `c "d"`}},
		{"cart=0;pay=3", []string{"cart=0;pay=3"}, []string{"cart=0", "pay=3"}},
		{" , ", []string{}, []string{}},
	} {
		if got := List(tt.text); !slices.Equal(got, tt.list) {
			t.Errorf("List(%q): got %q, want %q", tt.text, got, tt.list)
		}
		if got := Names(tt.text); !slices.Equal(got, tt.names) {
			t.Errorf("Names(%q): got %q, want %q", tt.text, got, tt.names)
		}
	}
}

// TestListKeepsQuotedItems: quoted items stay unchanged, for any content.
func TestListKeepsQuotedItems(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		items := rapid.SliceOf(rapid.StringN(1, 8, -1)).Draw(t, "items")
		quoted := make([]string, len(items))
		for i, item := range items {
			quoted[i] = `"` + strings.ReplaceAll(item, `"`, `""`) + `"`
		}
		text := strings.Join(quoted, rapid.SampledFrom([]string{",", " , ", "，", "\n"}).Draw(t, "separator"))
		if got := List(text); !slices.Equal(got, items) && len(items) > 0 {
			t.Fatalf("%q: got %q, want %q", text, got, items)
		}
	})
}

func TestEnvValueIsCleaned(t *testing.T) {
	for text, want := range map[string]string{
		"public\n": "public", " BLUE_GREEN ": "BLUE_GREEN", "cart\r\n": "cart", `"cart"`: "cart", "'s3cret'\n": "s3cret", `" secret "`: " secret ",
		`""quoted""`: `"quoted"`, `"`: `"`, "": "", `it"s`: `it"s`,
	} {
		if got := cleanEnvValue(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
	t.Setenv("BLUE_GREEN_TEST_VALUE", "'a'\n")
	if got, ok := LookupEnv("BLUE_GREEN_TEST_VALUE"); got != "a" || !ok || Getenv("BLUE_GREEN_TEST_VALUE") != "a" {
		t.Errorf("got %q, %t, want a", got, ok)
	}
}

// The format of the previous time does not change a result.
func TestPreviousLayoutDoesNotAffectResult(t *testing.T) {
	at := time.Date(2026, 3, 4, 5, 6, 7, 0, time.FixedZone("CST", 8*3600))
	for _, layout := range timeLayouts {
		text := at.Format(layout)
		want, err := Time(text)
		if err != nil {
			t.Fatal(err)
		}
		for last := range timeLayouts {
			if got, err := (&Times{last}).Parse(text); err != nil || !got.Equal(want) {
				t.Errorf("%s after %s: got %s, %v, want %s", text, timeLayouts[last], got, err, want)
			}
		}
	}
}

func TestDistanceCountsEditsAndSwaps(t *testing.T) {
	tests := []struct {
		a, b string
		want int
	}{{"", "abc", 3}, {"abc", "abc", 0}, {"abc", "acb", 1}, {"kitten", "sitting", 3}, {"grün", "gruen", 2}}
	for _, tt := range tests {
		if got := EditDistance(tt.a, tt.b); got != tt.want || EditDistance(tt.b, tt.a) != got {
			t.Errorf("Distance(%q, %q) = %d, want %d", tt.a, tt.b, got, tt.want)
		}
	}
}
