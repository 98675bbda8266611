package plaincallers_test

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// page is the path of the page with the tables.
const page = "../../docs/performance.md"

// table contains the results by row and column.
type table struct {
	name    string // name in the markers on the page
	corner  string // headings of the columns that identify a row
	columns []string
	rows    []string
	cells   map[[2]string]string
}

func newTable(name, corner string) *table {
	return &table{name: name, corner: corner, cells: map[[2]string]string{}}
}

func (t *table) set(row, column, text string) {
	t.rows, t.columns = appendNew(t.rows, row), appendNew(t.columns, column)
	t.cells[[2]string{row, column}] = text
}

func appendNew(list []string, s string) []string {
	if slices.Contains(list, s) {
		return list
	}
	return append(list, s)
}

// markdown returns the table in the format of the page.
func (t *table) markdown() string {
	var b strings.Builder
	line := func(cells ...string) { b.WriteString("| " + strings.Join(cells, " | ") + " |\n") }
	line(append([]string{t.corner}, t.columns...)...)
	b.WriteString("|" + strings.Repeat("---|", strings.Count(t.corner, "|")+1+len(t.columns)) + "\n")
	for _, row := range t.rows {
		cells := []string{row}
		for _, column := range t.columns {
			cells = append(cells, t.cells[[2]string{row, column}])
		}
		line(cells...)
	}
	return b.String()
}

func (t *table) begin() string { return "<!-- measured: " + t.name + " -->\n" }

const end = "<!-- end -->\n"

// onPage returns the table on the page, and the text before and after it.
func (t *table) onPage(tt *testing.T) (before, text, after string) {
	tt.Helper()
	raw, err := os.ReadFile(page)
	if err != nil {
		tt.Fatal(err)
	}
	before, rest, ok := strings.Cut(string(raw), t.begin())
	text, after, found := strings.Cut(rest, end)
	if !ok || !found {
		tt.Fatalf("%s has no part between %q and %q", page, t.begin(), end)
	}
	return before, text, after
}

// expected returns the content of a cell on the page, or "".
func (t *table) expected(tt *testing.T, row, column string) string {
	tt.Helper()
	_, text, _ := t.onPage(tt)
	lines := strings.Split(strings.TrimSpace(text), "\n")
	if len(lines) == 0 {
		return ""
	}
	for at, title := range cellsOf(lines[0]) {
		if title != column {
			continue
		}
		for _, line := range lines[1:] {
			if strings.HasPrefix(line, "| "+row+" |") {
				return cellsOf(line)[at]
			}
		}
	}
	return ""
}

func cellsOf(line string) []string {
	cells := strings.Split(strings.Trim(line, "|"), "|")
	for i := range cells {
		cells[i] = strings.TrimSpace(cells[i])
	}
	return cells
}

// check compares the table with the page. With -update it writes the page.
func (t *table) check(tt *testing.T) {
	tt.Helper()
	before, text, after := t.onPage(tt)
	got := t.markdown()
	switch {
	case got == text:
	case *update:
		if err := os.WriteFile(page, []byte(before+t.begin()+got+end+after), 0o644); err != nil {
			tt.Fatal(err)
		}
	default:
		tt.Errorf("%s says of %s:\n%s\nmeasured (run with -update to write it):\n%s", page, t.name, text, got)
	}
}
