package message

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
)

var testTranslations = map[string]string{
	"concatenation": "%s%s", "blue": "蓝", "close": "关%s", "count": "%s个%s", "quote": "引%s", "field": "%s：%s", "read": "读%s：%s", "both": "%s和%s",
}

func wantTranslation(t *testing.T, m Message, english, want string) {
	t.Helper()
	if got, _ := m.Translate(testTranslations); got != want || m.String() != english {
		t.Errorf("got %q for %q, want %q for %q", got, m, want, english)
	}
}

func TestPatternsRecognizeTextsAndKeepTheirEnglish(t *testing.T) {
	p := NewPatterns([]Format{{"close", "close %c"}, {"count", "%d%% of %q"}, {"quote", "said %+v"}, {"field", "%s: %v"}})
	for text, want := range map[string]string{
		"":                                  "",
		"close blue":                        "关蓝",
		"close red":                         "close red",
		"close blue now":                    "close blue now",
		`5% of "a \" b"`:                    `5个"a \" b"`,
		"said close blue":                   "引close blue",
		"a: b: close blue":                  "a：b：关蓝",
		"a: b: refused":                     "a: b: refused",
		"x\n  close blue\n\nclose blue\n":   "x\n  关蓝\n\n关蓝\n",
		strings.Repeat("a: ", 20) + "said ": strings.Repeat("a: ", 20) + "said ",
	} {
		wantTranslation(t, p.Recognize(text), text, want)
	}
	wantTranslation(t, p.RecognizeIn(Format{"both", "%s and %s"}.New("close blue", "x")), "close blue and x", "关蓝和x")
}

func TestErrorsKeepTheirCausesAndCodes(t *testing.T) {
	read, both := Format{"read", "cannot read %q: %w"}, Format{"both", "%w and %w"}
	first, second := read.NewError("a", io.EOF), read.NewError("b", io.ErrClosedPipe)
	for _, c := range []struct {
		err  error
		want string
	}{
		{first, `读"a"：EOF`},
		{fmt.Errorf("x: %w; y", first), `x: 读"a"：EOF; y`},
		{errors.Join(first, io.ErrShortWrite, second), "读\"a\"：EOF\nshort write\n读\"b\"：" + io.ErrClosedPipe.Error()},
		{both.NewError(io.ErrShortWrite, first), `short write和读"a"：EOF`},
	} {
		wantTranslation(t, OfError(c.err), c.err.Error(), c.want)
		if !errors.Is(c.err, first) || !errors.Is(c.err, io.EOF) {
			t.Errorf("%q does not wrap its causes", c.err)
		}
	}
	if quoting := (Format{"quote", "said %v"}).NewError(first); errors.Is(quoting, first) {
		t.Errorf("%q wraps an error that it only quotes", quoting)
	}
}
