package plaincallers_test

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// resultsPagePath is the path of the page with the tables.
const resultsPagePath = "README.md"

// resultTable contains the results by row and column.
type resultTable struct {
	name        string // name in the markers on the page
	rowHeadings string // headings of the columns that identify a row
	columns     []string
	rows        []string
	cells       map[[2]string]string
}

func newResultTable(name, corner string) *resultTable {
	return &resultTable{name: name, rowHeadings: corner, cells: map[[2]string]string{}}
}

func (t *resultTable) setCell(row, column, text string) {
	t.rows, t.columns = appendIfMissing(t.rows, row), appendIfMissing(t.columns, column)
	t.cells[[2]string{row, column}] = text
}

func appendIfMissing(list []string, s string) []string {
	if slices.Contains(list, s) {
		return list
	}
	return append(list, s)
}

// markdown returns the table in the format of the page.
func (t *resultTable) markdown() string {
	var b strings.Builder
	line := func(cells ...string) { b.WriteString("| " + strings.Join(cells, " | ") + " |\n") }
	line(append([]string{t.rowHeadings}, t.columns...)...)
	b.WriteString("|" + strings.Repeat("---|", strings.Count(t.rowHeadings, "|")+1+len(t.columns)) + "\n")
	for _, row := range t.rows {
		cells := []string{row}
		for _, column := range t.columns {
			cells = append(cells, t.cells[[2]string{row, column}])
		}
		line(cells...)
	}
	return b.String()
}

func (t *resultTable) beginMarker() string { return "<!-- measured: " + t.name + " -->\n" }

const tableEndMarker = "<!-- end -->\n"

// readFromDocs returns the table on the page, and the text before and after it.
func (t *resultTable) readFromDocs(tt *testing.T) (before, text, after string) {
	tt.Helper()
	raw, err := os.ReadFile(resultsPagePath)
	if err != nil {
		tt.Fatal(err)
	}
	before, rest, ok := strings.Cut(string(raw), t.beginMarker())
	text, after, found := strings.Cut(rest, tableEndMarker)
	if !ok || !found {
		tt.Fatalf("%s has no part between %q and %q", resultsPagePath, t.beginMarker(), tableEndMarker)
	}
	return before, text, after
}

// documentedCell returns the content of a cell on the page, or "".
func (t *resultTable) documentedCell(tt *testing.T, row, column string) string {
	tt.Helper()
	_, text, _ := t.readFromDocs(tt)
	lines := strings.Split(strings.TrimSpace(text), "\n")
	if len(lines) == 0 {
		return ""
	}
	for at, title := range splitCells(lines[0]) {
		if title != column {
			continue
		}
		for _, line := range lines[1:] {
			if strings.HasPrefix(line, "| "+row+" |") {
				return splitCells(line)[at]
			}
		}
	}
	return ""
}

func splitCells(line string) []string {
	cells := strings.Split(strings.Trim(line, "|"), "|")
	for i := range cells {
		cells[i] = strings.TrimSpace(cells[i])
	}
	return cells
}

// compareWithDocs compares the table with the page. With -update it writes the page.
func (t *resultTable) compareWithDocs(tt *testing.T) {
	tt.Helper()
	before, text, after := t.readFromDocs(tt)
	got := t.markdown()
	switch {
	case got == text:
	case *updateDocs:
		if err := os.WriteFile(resultsPagePath, []byte(before+t.beginMarker()+got+tableEndMarker+after), 0o644); err != nil {
			tt.Fatal(err)
		}
	default:
		tt.Errorf("%s says of %s:\n%s\nmeasured (run with -update to write it):\n%s", resultsPagePath, t.name, text, got)
	}
}
