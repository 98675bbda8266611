package value

import (
	"regexp"
	"testing"
)

func TestRuleOfAName(t *testing.T) {
	for pattern, want := range map[string]string{
		`^[a-z0-9][a-z0-9_-]{0,31}$`:           "up to 32 lower-case letters, digits or characters of _ -, with a letter or digit first",
		`^[A-Za-z0-9][A-Za-z0-9._/:-]{0,127}$`: "up to 128 letters, digits or characters of . _ / : -, with a letter or digit first",
	} {
		if got := RuleOf(regexp.MustCompile(pattern)).String(); got != want {
			t.Errorf("%s: got %q, want %q", pattern, got, want)
		}
	}
}
