package shorten

import (
	"strings"
	"testing"
	"unicode/utf8"
)

func TestMiddleKeepsTheCause(t *testing.T) {
	text := "join group stock: " + strings.Repeat("detail: ", 50) + "no permission"
	if got := Middle(text, 60); !strings.HasPrefix(got, "join group stock") || !strings.HasSuffix(got, "no permission") || len(got) != 60 {
		t.Errorf("got %q, want 60 bytes with the start and the end", got)
	}
}

func FuzzMiddle(f *testing.F) {
	f.Add("short", uint8(9))
	f.Add(strings.Repeat("世", 20), uint8(14))
	f.Add("\xff\xfeinvalid", uint8(0))
	f.Fuzz(func(t *testing.T, text string, extra uint8) {
		limit := len(ellipsis) + int(extra)
		got := Middle(text, limit)
		if len(got) > limit || !utf8.ValidString(got) || len(text) <= limit && utf8.ValidString(text) && got != text {
			t.Errorf("Middle(%q, %d) = %q", text, limit, got)
		}
	})
}
