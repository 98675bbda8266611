package sdk

import (
	"strings"
	"testing"
)

// TestHandEditedShare: rules that were edited by hand in the Nacos console are followed exactly
// as written, or rejected.
func TestHandEditedShare(t *testing.T) {
	for _, tt := range []struct{ key, line, want string }{
		{"share", "share: {blue: 1, green:99}", "line 7: share.green:99: invalid document: a space is missing after the colon: write green: 99"},
		{"share", "share: {blue: 0.5, green: 99.5}", `line 7: share.blue: invalid document: "0.5" is not a whole number`},
		{"share", "share: {blue: 1, gren: 99}", "line 7: share.gren: invalid document: unknown field: want blue or green; did you mean green?"},
		{"share", "share: {blue: 1}", "line 7: share: invalid document: green is missing"},
		{"share", "share: {blue: 1, green: }", "line 7: share: invalid document: green is missing"},
		{"share", "share: {blue: 1, green: 010}", `line 7: share.green: invalid document: "010" has a leading 0, so YAML reads it as octal (8): want 10`},
		{"stage", "stage: {blue: full}", "line 8: stage: invalid document: green is missing"},
		{"release", "release: {id: r1, stable:green}", "line 10: release.stable:green: invalid document: a space is missing"},
		{"revision", "revision: 17.5", `line 3: revision: invalid document: "17.5" is not a whole number`},
	} {
		for name, parse := range map[string]func(string) (*Channel, error){"process": ParseChannel, "publisher": ParseChannelStrict} {
			if _, err := parse(documentWithLineReplaced(tt.key, tt.line)); err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("%s, %s: got %v, want %q", tt.line, name, err, tt.want)
			}
		}
	}
	for _, line := range []string{"share: {blue: 1.0, green: 99}", "share: {green: 99, blue: 1}", "share:\n  blue: 1\n  green: 99"} {
		if ch, err := ParseChannel(documentWithLineReplaced("share", line)); err != nil || ch.Share != (PerColor[int]{1, 99}) {
			t.Errorf("%s: got %+v, %v, want 1:99", line, ch, err)
		}
	}
}

// TestUnquotedValues: YAML reads these values as numbers, booleans and dates. Rules compare them
// as written.
func TestUnquotedValues(t *testing.T) {
	values := []string{"4711", "00123", "1.10", "1e3", "true", "no", "2026-11-20", "6222021234567890123"}
	for _, when := range []string{
		"{attribute: user, in: [" + strings.Join(values, ", ") + "]}",
		"{any: [{attribute: user, prefix: " + strings.Join(values, "}, {attribute: user, prefix: ") + "}]}",
	} {
		ch, err := ParseChannel(documentWithLineReplaced("requires", "requires: [entry-rules]") + "entry:\n- {name: some, color: blue, when: [" + when + "]}\n")
		if err != nil {
			t.Fatal(err)
		}
		r := rulesOf(ch)
		for _, v := range values {
			if d := r.DecideRoot(Caller{}, Request{Attributes: attributes("user", v)}, nil)[0]; d.Reason != "entry:some" {
				t.Errorf("%s: user %s goes by %q", when, v, d.Reason)
			}
		}
	}
}
