package message

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"
)

var testTranslations = map[string]string{
	"concatenation": "%s%s", "blue": "蓝", "closed": "已关闭", "read": "读%s：%s", "both": "%s和%s", "prefix.field": "%s：%s",
}

func wantTranslation(t *testing.T, m Message, english, want string) {
	t.Helper()
	if got, _ := m.Translate(testTranslations); got != want || m.String() != english {
		t.Errorf("got %q for %q, want %q for %q", got, m, want, english)
	}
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

func TestDeclaredErrorsAreDistinctAndHaveTheirCode(t *testing.T) {
	closed, other := DeclareError("closed", "100% closed"), DeclareError("closed", "100% closed")
	err := About.NewError("a", closed)
	wantTranslation(t, OfError(err), "a: 100% closed", "a：已关闭")
	if !errors.Is(err, closed) || errors.Is(err, other) {
		t.Errorf("%q must wrap only its own cause", err)
	}
}

func TestDeepErrorsAreTranslated(t *testing.T) {
	const depth = 40
	err := DeclareError("closed", "closed")
	for range depth {
		err = About.NewError("a", err)
	}
	wantTranslation(t, OfError(err), strings.Repeat("a: ", depth)+"closed", strings.Repeat("a：", depth)+"已关闭")
}

func TestMapLeavesNoRemovedTextInATranslation(t *testing.T) {
	both := Format{"both", "%v and %v"}
	m := both.New(both.New("key", blueFormat.New()), "x")
	hide := func(secret string) func(string) string { return strings.NewReplacer(secret, "…").Replace }
	wantTranslation(t, m.Map(hide("other")), "key and blue and x", "key和蓝和x")
	wantTranslation(t, m.Map(hide("key")), "… and blue and x", "…和蓝和x")
	wantTranslation(t, m.Map(hide("y and b")), "ke…lue and x", "ke…lue和x")
}

func TestReplaceStampsReplacesOnlyStamps(t *testing.T) {
	stamp := Stamp(time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC))
	got := ReplaceStamps(stamp+", in UTC, 2026-13-02 03:04:05 UTC, since "+stamp+".", func(t time.Time) string { return t.Format(time.Kitchen) })
	if want := "3:04AM, in UTC, 2026-13-02 03:04:05 UTC, since 3:04AM."; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestInOneLineKeepsTheCodesOfJoinedErrors(t *testing.T) {
	closed := DeclareError("closed", "closed")
	wantTranslation(t, OfError(errors.Join(closed, closed)).InOneLine(), "closed closed", "已关闭 已关闭")
	wantTranslation(t, Text(" a\n\tb ").InOneLine(), "a b", "a b")
}
