package documents

import (
	"slices"
	"strings"
	"testing"
)

func TestUnmarshalParsesEachTextOnce(t *testing.T) {
	c := Client{State: &SharedState{}}
	read := func(text string) (words []string) {
		if err := c.Unmarshal("list", text, &words); err != nil {
			t.Fatal(err)
		}
		return words
	}
	read("[a, b]")[0] = "changed"
	if got := read("[a, b]"); !slices.Equal(got, []string{"a", "b"}) {
		t.Errorf("got %q, want a result that the first reader has not changed", got)
	}
	if got := read("[c]"); !slices.Equal(got, []string{"c"}) {
		t.Errorf("got %q, want the new text", got)
	}
	if err := c.Unmarshal("list", "[c", new([]string)); err == nil {
		t.Error("got no error for a damaged text")
	}

	one, other := strings.Repeat("- a\n", 100), strings.Repeat("- b\n", 100)
	same := testing.AllocsPerRun(5, func() { read(one); read(one) })
	changing := testing.AllocsPerRun(5, func() { read(one); read(other) })
	if same > 0.75*changing {
		t.Errorf("got %.0f allocations for an unchanged text and %.0f for a changing one, want at most three quarters", same, changing)
	}
}
