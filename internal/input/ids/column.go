package ids

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

const (
	// allColumnsKeyword is the column name that selects all cells, for several IDs per line.
	allColumnsKeyword = "all"
	// allColumnsIndex is the index that stands for it.
	allColumnsIndex = -1
)

// selectColumn returns the index of the column with the IDs, or allColumnsIndex.
func (t *table) selectColumn(column string) (int, error) {
	switch {
	case strings.EqualFold(column, allColumnsKeyword) && !slices.Contains(t.header, column):
		return allColumnsIndex, nil
	case column != "":
		return t.findColumn(column)
	case !t.hasDistinctColumns():
		return allColumnsIndex, nil
	}
	detect := t.detectIDColumnByName
	if t.header == nil {
		detect = t.detectIDColumnByContent
	}
	if at, ok := detect(); ok {
		return at, nil
	}
	return 0, t.newAmbiguousColumnError()
}

// hasUniformRows reports whether there are several rows that all have the same number of cells.
func (t *table) hasUniformRows() bool {
	first := t.rows[0]
	return len(t.rows) > 1 && t.columnCount() > 1 && (!slices.ContainsFunc(t.rows, func(r row) bool { return r.rawCellCount != first.rawCellCount }) ||
		!slices.ContainsFunc(t.rows, func(r row) bool { return len(r.cells) != len(first.cells) }))
}

// hasDistinctColumns reports whether the cells of a row have different meanings.
func (t *table) hasDistinctColumns() bool {
	switch {
	case t.columnCount() == 1:
		return false
	case len(t.header) > 1, t.isTabularFormat, t.hasUniformRows():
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

// columnCount returns the number of columns.
func (t *table) columnCount() int {
	n := len(t.header)
	for _, r := range t.rows {
		n = max(n, len(r.cells))
	}
	return n
}

// columnName returns the name of a column, or its number if it has no name.
func (t *table) columnName(i int) string {
	if i < len(t.header) && t.header[i] != "" {
		return t.header[i]
	}
	return strconv.Itoa(i + 1)
}

// findColumn returns the index of the column that the operator has named.
func (t *table) findColumn(column string) (int, error) {
	names := make([]string, t.columnCount())
	for i := range names {
		names[i] = t.columnName(i)
	}
	if i := slices.IndexFunc(names, func(n string) bool { return strings.EqualFold(n, column) }); i >= 0 {
		return i, nil
	}
	if n, err := strconv.Atoi(column); err == nil && 1 <= n && n <= len(names) {
		return n - 1, nil
	}
	return 0, value.Unknown(column, "is not a column of the file", names...)
}

// detectIDColumnByName returns the column whose name says that it has the IDs, if there is exactly one.
func (t *table) detectIDColumnByName() (int, bool) {
	var named, contacts, rest []int
	for i, name := range t.header {
		switch {
		case isIDColumnName(name):
			named = append(named, i)
		case isContactColumnName(name):
			contacts = append(contacts, i)
		case name != "" && !rowNumberHeaderPattern.MatchString(normalizeColumnName(name)):
			rest = append(rest, i)
		}
	}
	switch {
	case len(named) == 1:
		// Next to phone numbers, city_id is not clearly the ID, and neither is an id that counts the rows.
		name := normalizeColumnName(t.header[named[0]])
		return named[0], len(contacts) == 0 || userIDHeaderPattern.MatchString(name) || genericIDHeaderPattern.MatchString(name) && !t.isRowNumberColumn(named[0])
	case len(named) == 0 && len(contacts) == 1:
		// A column with an unknown name can contain the IDs, too.
		return contacts[0], !slices.ContainsFunc(rest, func(i int) bool { return !isTypicalColumnName(t.header[i]) && t.columnHasOnlyIDs(i) })
	}
	return 0, false
}

// detectIDColumnByContent returns the first column with values if it is the only one whose values look like IDs.
func (t *table) detectIDColumnByContent() (int, bool) {
	first := t.columnCount()
	for _, r := range t.rows {
		first = min(first, slices.IndexFunc(r.cells, func(c string) bool { return c != "" }))
	}
	if !t.columnHasOnlyIDs(first) || t.isRowNumberColumn(first) {
		return 0, false
	}
	for _, r := range t.rows {
		if slices.ContainsFunc(r.cells[first+1:], func(c string) bool {
			return isIDLike(c) && classifyValue(c) != kindDecimal && classifyValue(c) != kindDate
		}) {
			return 0, false
		}
	}
	return first, true
}

// columnHasOnlyIDs reports whether all values in a column look like IDs.
func (t *table) columnHasOnlyIDs(column int) bool {
	return !slices.ContainsFunc(t.rows, func(r row) bool {
		c := r.cell(column)
		return !isEmptyOrNull(c) && (!isIDLike(c) || classifyValue(c) == kindDecimal || classifyValue(c) == kindDate)
	})
}

// maxPlausibleRowNumber is the largest number that can be a row's number if other rows were filtered out.
const maxPlausibleRowNumber = 999

// isRowNumberColumn reports whether a column can contain the numbers of the rows: they count from 0 or 1,
// or are small and ascending.
func (t *table) isRowNumberColumn(column int) bool {
	last, isCounting := -1, true
	for i, r := range t.rows {
		n, err := strconv.Atoi(strings.TrimSuffix(r.cell(column), "."))
		if err != nil || n <= last {
			return false
		}
		isCounting = isCounting && (n == last+1 || i == 0 && n == 1)
		last = n
	}
	return isCounting || last <= maxPlausibleRowNumber
}

// maxSuggestedColumns is the number of columns that an error shows.
const maxSuggestedColumns = 12

// newAmbiguousColumnError returns the error for a table without a clear ID column. It shows the first values of
// each column.
func (t *table) newAmbiguousColumnError() error {
	var b strings.Builder
	b.WriteString("cannot tell which column has the ids; add one of these flags:")
	width := t.columnCount()
	for i := range min(width, maxSuggestedColumns) {
		first := make([]string, min(len(t.rows), maxExamples))
		for j := range first {
			first[j] = truncateAndQuote(t.rows[j].cell(i))
		}
		fmt.Fprintf(&b, "\n  --column %s for %s", message.ShellWord(t.columnName(i)), strings.Join(first, ", "))
	}
	if width > maxSuggestedColumns {
		fmt.Fprintf(&b, "\n  --column N for any other column (1 to %d)", width)
	}
	b.WriteString("\n  --column all for every cell")
	if t.isSplitAtSpaces {
		b.WriteString("\nif each line is one id with spaces, put the ids in double quotes")
	}
	return errors.New(b.String())
}
