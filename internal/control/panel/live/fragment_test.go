package live

import (
	"html/template"
	"strings"
	"testing"
)

func TestChangedFragmentsAreAsSmallAsPossible(t *testing.T) {
	row := func(id, html string) Fragment { return Fragment{ID: id, HTML: template.HTML(html)} }
	table := func(rows ...Fragment) Fragment {
		return Fragment{ID: "table", HTMLWithoutRows: "frame", HTML: "whole", Rows: rows}
	}
	tests := []struct {
		name          string
		before, after []Fragment
		want          string
	}{
		{"nothing", []Fragment{row("a", "1")}, []Fragment{row("a", "1")}, ""},
		{"a part", []Fragment{row("a", "1"), row("b", "1")}, []Fragment{row("a", "1"), row("b", "2")}, "b"},
		{"a row", []Fragment{table(row("a", "1"), row("b", "1"))}, []Fragment{table(row("a", "2"), row("b", "1"))}, "a"},
		{"a row more", []Fragment{table(row("a", "1"))}, []Fragment{table(row("a", "1"), row("b", "1"))}, "table"},
		{"the first one", []Fragment{table()}, []Fragment{table(row("a", "1"))}, "table"},
		{"the last one gone", []Fragment{table(row("a", "1"))}, []Fragment{table()}, "table"},
		{"a new part", nil, []Fragment{row("a", "1")}, "a"},
	}
	for _, tt := range tests {
		var ids []string
		for _, f := range changedFragments(tt.before, tt.after) {
			ids = append(ids, f.ID)
		}
		if got := strings.Join(ids, " "); got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}
