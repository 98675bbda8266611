// Package input reads the arguments and files that several groups of commands accept. It returns
// usage errors for invalid input, and prints warnings for suspicious input.
package input

import (
	"regexp"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/input/attributes"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ParseColor parses blue or green, in any case.
func ParseColor(text string) (sdk.Color, error) {
	word, err := value.Word(text, "a colour", sdk.Blue.String(), sdk.Green.String())
	if err != nil {
		return sdk.Neutral, exit.AsUsageError(err)
	}
	return sdk.ParseColor(word)
}

// ParseRequest returns a request with the given attributes, each as name=value, that begins at a time.
func ParseRequest(given []string, at string) (r sdk.Request, err error) {
	r.Now = time.Now
	if at != "" {
		t, err := value.Time(at)
		if err != nil {
			return r, exit.Usagef("--at %w", err)
		}
		r.Now = func() time.Time { return t }
	}
	r.Attributes, err = parseAttributes(given)
	return r, err
}

// parseAttributes parses items such as name=value.
func parseAttributes(items []string) (sdk.Attributes, error) {
	values := map[string]string{}
	for _, item := range items {
		name, value, ok := strings.Cut(item, "=")
		if !ok || name == "" {
			return nil, exit.Usagef("--attribute %q: want name=value", item)
		}
		values[name] = value
	}
	return func(name string) (string, bool) { return attributes.Get(values, name) }, nil
}

var zoneSuffix = regexp.MustCompile(`:\d\d(\.\d+)? ?(Z|UTC|[+-]\d\d:?\d\d)$`)

// ParseTimeFlag stores the time of a flag, unless the flag is empty. It accepts a duration before now, a time with its
// zone, or a date, which begins in the zone of now.
func ParseTimeFlag(name, text string, now time.Time, into *time.Time) (err error) {
	if text == "" {
		return nil
	}
	if ago, err := value.Duration(text); err == nil {
		*into = now.Add(-ago.Abs())
		return nil
	}
	if *into, err = time.ParseInLocation(time.DateOnly, text, now.Location()); err == nil {
		return nil
	}
	// A time without a zone is refused: the reader of local times would not expect UTC.
	if *into, err = value.Time(text); err != nil || !zoneSuffix.MatchString(text) {
		return exit.Usagef("--%s: got %q, want a time such as 2026-11-21T14:30:00+08:00, a date, or a duration such as 2h or 7d", name, text)
	}
	return nil
}
