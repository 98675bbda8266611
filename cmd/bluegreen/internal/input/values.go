// Package input reads the arguments and files that several groups of commands accept. It returns
// usage errors for invalid input, and prints warnings for suspicious input.
package input

import (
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
