package ids

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

const (
	// everyCell is the column name that selects all cells, for several IDs per line.
	everyCell = "all"
	// allColumns is the index that stands for it.
	allColumns = -1
)

// selectColumn returns the index of the column with the IDs, or allColumns.
func (t *table) selectColumn(column string) (int, error) {
	switch {
	case strings.EqualFold(column, everyCell) && !slices.Contains(t.header, column):
		return allColumns, nil
	case column != "":
		return t.find(column)
	case !t.isTable():
		return allColumns, nil
	}
	detect := t.byName
	if t.header == nil {
		detect = t.byContent
	}
	if at, ok := detect(); ok {
		return at, nil
	}
	return 0, t.candidates()
}

// isGrid reports whether there are several rows that all have the same number of cells.
func (t *table) isGrid() bool {
	first := t.rows[0]
	return len(t.rows) > 1 && t.width() > 1 && (!slices.ContainsFunc(t.rows, func(r row) bool { return r.width != first.width }) ||
		!slices.ContainsFunc(t.rows, func(r row) bool { return len(r.cells) != len(first.cells) }))
}

// isTable reports whether the cells of a row have different meanings.
func (t *table) isTable() bool {
	switch {
	case t.width() == 1:
		return false
	case len(t.header) > 1, t.hasColumns, t.isGrid():
		return true
	}
	ids, others := false, false
	for _, r := range t.rows {
		for _, c := range r.cells {
			like := c == "" || isIDLike(c)
			ids, others = ids || like, others || !like
		}
	}
	return len(t.rows) > 1 && ids && others
}

// width returns the number of columns.
func (t *table) width() int {
	n := len(t.header)
	for _, r := range t.rows {
		n = max(n, len(r.cells))
	}
	return n
}

// name returns the name of a column, or its number if it has no name.
func (t *table) name(i int) string {
	if i < len(t.header) && t.header[i] != "" {
		return t.header[i]
	}
	return strconv.Itoa(i + 1)
}

// find returns the index of the column that the operator has named.
func (t *table) find(column string) (int, error) {
	names := make([]string, t.width())
	for i := range names {
		names[i] = t.name(i)
	}
	if i := slices.IndexFunc(names, func(n string) bool { return strings.EqualFold(n, column) }); i >= 0 {
		return i, nil
	}
	if n, err := strconv.Atoi(column); err == nil && 1 <= n && n <= len(names) {
		return n - 1, nil
	}
	return 0, value.Unknown(column, "is no column of the file", names...)
}

// byName returns the column whose name says that it has the IDs, if there is exactly one.
func (t *table) byName() (int, bool) {
	var named, contacts, rest []int
	for i, name := range t.header {
		switch {
		case isIDName(name):
			named = append(named, i)
		case isContactName(name):
			contacts = append(contacts, i)
		case name != "" && !rowNumber.MatchString(normal(name)):
			rest = append(rest, i)
		}
	}
	switch {
	case len(named) == 1:
		// Next to phone numbers, city_id is not clearly the ID, and neither is an id that counts the rows.
		name := normal(t.header[named[0]])
		return named[0], len(contacts) == 0 || subjectID.MatchString(name) || plainID.MatchString(name) && !t.countsRows(named[0])
	case len(named) == 0 && len(contacts) == 1:
		// A column with an unknown name can contain the IDs, too.
		return contacts[0], !slices.ContainsFunc(rest, func(i int) bool { return !isColumnName(t.header[i]) && t.hasIDs(i) })
	}
	return 0, false
}

// byContent returns the first column with values if it is the only one whose values look like IDs.
func (t *table) byContent() (int, bool) {
	first := t.width()
	for _, r := range t.rows {
		first = min(first, slices.IndexFunc(r.cells, func(c string) bool { return c != "" }))
	}
	if !t.hasIDs(first) || t.countsRows(first) {
		return 0, false
	}
	for _, r := range t.rows {
		if slices.ContainsFunc(r.cells[first+1:], func(c string) bool { return isIDLike(c) && formOf(c) != decimal && formOf(c) != date }) {
			return 0, false
		}
	}
	return first, true
}

// hasIDs reports whether all values in a column look like IDs.
func (t *table) hasIDs(column int) bool {
	return !slices.ContainsFunc(t.rows, func(r row) bool {
		c := r.cell(column)
		return !isMissing(c) && (!isIDLike(c) || formOf(c) == decimal || formOf(c) == date)
	})
}

// maxSmallNumber is the largest number that can be a row's number if other rows were filtered out.
const maxSmallNumber = 999

// countsRows reports whether a column can contain the numbers of the rows: they count from 0 or 1,
// or are small and ascending.
func (t *table) countsRows(column int) bool {
	last, isCounting := -1, true
	for i, r := range t.rows {
		n, err := strconv.Atoi(strings.TrimSuffix(r.cell(column), "."))
		if err != nil || n <= last {
			return false
		}
		isCounting = isCounting && (n == last+1 || i == 0 && n == 1)
		last = n
	}
	return isCounting || last <= maxSmallNumber
}

// maxCandidates is the number of columns that an error shows.
const maxCandidates = 12

// candidates returns the error for a table without a clear ID column. It shows the first values of
// each column.
func (t *table) candidates() error {
	var b strings.Builder
	b.WriteString("it is not clear which column has the ids; add one of these flags:")
	width := t.width()
	for i := range min(width, maxCandidates) {
		first := make([]string, min(len(t.rows), maxExamples))
		for j := range first {
			first[j] = quote(t.rows[j].cell(i))
		}
		fmt.Fprintf(&b, "\n  --column %s for %s", shellWord(t.name(i)), strings.Join(first, ", "))
	}
	if width > maxCandidates {
		fmt.Fprintf(&b, "\n  --column with a number up to %d for another column", width)
	}
	b.WriteString("\n  --column all for every cell")
	if t.atSpaces {
		b.WriteString("\nif each line is one id with spaces, put the ids in double quotes")
	}
	return errors.New(b.String())
}
