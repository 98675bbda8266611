package response

import (
	"fmt"
	"os"
	"reflect"
	"strings"
	"testing"
)

func TestModesPageShowsTheTable(t *testing.T) {
	words := []string{"", "wait", "tell", "ask", "fall back", "compare", "equal load", "outside", "witness", "spare", "abort", "avoid", "withhold"}
	var want []string
	for phase := FirstDrain; phase <= Return; phase++ {
		var cells []string
		for f := Overloaded; f <= BystanderSuffers; f++ {
			cells = append(cells, words[Table[phase][f]])
		}
		want = append(want, fmt.Sprintf("%q", cells))
	}
	text, err := os.ReadFile("../../../docs/reference/response.md")
	_, table, _ := strings.Cut(string(text), "\n| phase |")
	table, _, _ = strings.Cut(table, "\n\n")
	var got []string
	for i, row := range strings.Split(table, "\n") {
		if cells := strings.Split(row, "|"); i >= 2 {
			for c := range cells {
				cells[c] = strings.Trim(cells[c], " *")
			}
			got = append(got, fmt.Sprintf("%q", cells[2:len(cells)-1]))
		}
	}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, %v\nwant %v", got, err, want)
	}
}
