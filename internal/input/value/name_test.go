package value

import (
	"regexp"
	"strings"
	"testing"
)

func TestInvalidNameIsExplained(t *testing.T) {
	rule := regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,7}$`)
	for name, want := range map[string]string{
		"order‐api":             "character 6 is '‐' (U+2010)",
		"order\r":               `character 6 is '\r'`,
		"a b":                   "character 2 is ' '",
		"\u200border":           `character 1 is '\u200b' (U+200B)`,
		"订单":                    "character 1 is '订' (U+8BA2)",
		"-order":                "character 1 is '-'",
		"a\xff":                 "character 2 is '\ufffd' (U+FFFD)",
		strings.Repeat("a", 9):  "the name has 9 characters, but at most 8 are allowed",
		strings.Repeat("a", 8):  "the name is reserved",
		strings.Repeat("é", 99): "character 1 is 'é' (U+00E9)",
		"":                      "the name is empty",
	} {
		if got := FlawOf(name, rule).String(); got != want {
			t.Errorf("%q: got %q, want %q", name, got, want)
		}
	}
}
