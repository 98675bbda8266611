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

// nameEnding matches the end of a name whose value is a secret.
const nameEnding = `(?:password|passwd|passphrase|secret|token|credentials?|authorization|webhook(?:_url)?|(?:api|access|secret|private)-?key|_(?:key|key_base|pass|pwd|auth))`

// rules lists the forms of secrets. A pattern runs only on a text that contains its hint.
var rules = []struct {
	hint        string
	pattern     *regexp.Regexp
	replacement string
}{
	// scheme://user:password@host. A password may have unescaped characters, but host:8080/a@b has no password.
	{"@", regexp.MustCompile(`://(?:[^\s/:"'\[{]*:\d*[^\s\d/"',][^\s"]*?@)?(?:[^\s/"']*@)?`), "://"},
	// The addresses of Go's MySQL driver and of Oracle's JDBC driver.
	{"@", regexp.MustCompile(`[\w.-]+:[^\s"]*@((?:tcp[46]?|unix)\()`), "$1"},
	{"@", regexp.MustCompile(`(jdbc:oracle:\w+:)[^\s"]+@`), "$1@"},
	// The robots of Slack and Feishu have their token in the path.
	{"hook", regexp.MustCompile(`(hooks\.slack\.com/|/bot/v2/hook/)[\w/-]+`), "${1}" + mask},
	// NAME=value in a query, a connection string or a command. $NAME only refers to a secret.
	{"=", regexp.MustCompile(`(?i)(` + nameEnding + `=\\?["'])[^"'\\\s$,}][^"'\\\n]*`), "${1}" + mask},
	{"=", regexp.MustCompile(`(?i)((?:` + nameEnding + `|[?&;](?:key|pwd|sig|sign|signature))=)(?:(?:basic|bearer) )?[^\s"'\\&;$](?:[^\s"'\\&;]*[^\s"'\\&;,:)}\]])?`), "${1}" + mask},
	{`":`, regexp.MustCompile(`(?i)(` + nameEnding + `":\s*")(?:[^"\\\n]|\\.)+`), "${1}" + mask},
	{"uthorization:", regexp.MustCompile(`(?i)(authorization: *(?:basic|bearer|token) +)[\w.~+/=-]+`), "${1}" + mask},
}

// Hide removes the secrets that it recognises by their form, and all control characters except line ends and tabs.
// The result depends only on the text.
func Hide(text string) string {
	text = withoutEscapeCodes(text)
	for _, r := range rules {
		if strings.Contains(text, r.hint) {
			text = r.pattern.ReplaceAllString(text, r.replacement)
		}
	}
	return text
}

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

// locationVariable matches a name such as TOKEN_FILE, whose value only says where a secret is.
var locationVariable = regexp.MustCompile(`(?i)_(?:file|path|dir|name|sock)$`)

// HideWithEnv is like [Hide], and also removes the values of the variables that are named like secrets. env has
// the form of [os.Environ].
func HideWithEnv(text string, env []string) string {
	var values []string
	for _, variable := range env {
		name, value, _ := strings.Cut(variable, "=")
		if secretVariable.MatchString("_"+name) && !locationVariable.MatchString(name) && name != "PWD" {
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
