// Package secret removes credentials and escape codes from texts. Clean a text where it enters the program, and
// before it is shortened: a part of a secret can no longer be recognised.
package secret

import (
	"net/url"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// mask stands for a removed secret.
const mask = "…"

// Hide removes the secrets that it recognises by their form, and all control characters except line ends and tabs.
// The result depends only on the text.
func Hide(text string) string {
	text = withoutEscapeCodes(text)
	lower := strings.ToLower(text)
	hasHint := func(hint string) bool { return strings.Contains(lower, hint) }
	if slices.ContainsFunc(nameHints, hasHint) {
		text = locationInText.ReplaceAllString(text, nameBreak+"$0")
	}
	for _, f := range forms {
		if slices.ContainsFunc(f.hints, hasHint) {
			text = f.hide(text)
		}
	}
	return strings.ReplaceAll(text, nameBreak, "")
}

// locationEnding matches the end of a name such as TOKEN_FILE, whose value only says where a secret is.
const locationEnding = `(?i)_(?:file|path|dir|name|sock)`

var locationInText = regexp.MustCompile(locationEnding + `\b`)

// nameBreak splits such a name while the forms are searched, so that none matches it. No cleaned text has this byte.
const nameBreak = "\x00"

var escapeCode = regexp.MustCompile(`\x1b(?:\[[0-?]*[ -/]*[@-~]|\][^\a\x1b\n]*\a?|[ -/]*[0-~])`)

// withoutEscapeCodes must run before the search for secrets, because a code can split one.
func withoutEscapeCodes(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) && r != '\n' && r != '\t' {
			return -1
		}
		return r
	}, escapeCode.ReplaceAllString(text, ""))
}

// minValueBytes is the length from which the value of a variable is hidden. Shorter ones, such as "false", also
// occur in ordinary text.
const minValueBytes = 6

var secretVariable = regexp.MustCompile(`(?i)` + nameEnding + `(?:_|\d*$)`)

var locationVariable = regexp.MustCompile(locationEnding + `$`)

// A key need not be a secret: STAGE_KEY=production must not hide that word in all output. Only a list can tell such a
// word from a password of letters. Some names say that their key is a secret, whatever its value.
var (
	keyVariable = regexp.MustCompile(`(?i)_key(?:_|\d*$)`)
	secretKey   = regexp.MustCompile(`(?i)(?:access|api|app|encryption|licen[cs]e|master|private|sign|signing|ssh)_key`)
	commonWords = strings.Fields(`account backend canary channel cluster customer default deploy develop development disabled
		enabled environment frontend gateway global internal latest master message nightly normal online orders payment preview
		primary private product production project public region release request sandbox secondary server service shared stable
		staging standard system tenant testing timestamp version`)
)

// holdsSecret reports whether the value of a variable must be hidden wherever it occurs.
func holdsSecret(name, value string) bool {
	if name == "PWD" || locationVariable.MatchString(name) {
		return false
	}
	name = "_" + name
	if slices.Contains(commonWords, strings.ToLower(value)) && !secretKey.MatchString(name) {
		name = keyVariable.ReplaceAllString(name, "_") // the rest of the name decides
	}
	return secretVariable.MatchString(name)
}

// HideWithEnv is like [Hide], and also removes the values of the variables that are named like secrets. env has
// the form of [os.Environ]. It does not search for a value that is in public, such as the name of a service.
func HideWithEnv(text string, env []string, public ...string) string {
	var values []string
	for _, variable := range env {
		name, value, _ := strings.Cut(variable, "=")
		if holdsSecret(name, value) && !slices.Contains(public, value) {
			values = append(values, spellings(value)...)
		}
	}
	slices.SortFunc(values, func(a, b string) int { return len(b) - len(a) }) // one may contain another
	text = withoutEscapeCodes(text)
	for _, value := range values {
		text = strings.ReplaceAll(text, value, mask)
	}
	return Hide(text)
}

// spellings returns the forms in which a program may print the lines of a value.
func spellings(value string) (all []string) {
	for line := range strings.Lines(value) {
		if line = strings.TrimPrefix(strings.TrimSpace(line), "Bearer "); len(line) >= minValueBytes {
			all = append(all, line, url.QueryEscape(line))
		}
	}
	return all
}
