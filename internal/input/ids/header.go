package ids

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

// maxTitleRows is the maximum number of rows above a header.
const maxTitleRows = 10

// extractHeader moves the names of the columns from the rows to the header, and removes a title above
// them. column is the column that the operator has named.
func (t *table) extractHeader(column string) error {
	if len(t.rows) == 0 {
		return nil
	}
	at := t.findHeaderBelowTitle()
	if at == 0 && !t.beginsWithHeader(column) {
		if column == "" && t.hasAmbiguousFirstRow() {
			first := t.rows[0]
			return fmt.Errorf("line %d: %q could be a header or an id: add --column %s if it is a header, or --column all if it is an id", first.lineNumber, first.cells[0], message.ShellWord(first.cells[0]))
		}
		return nil
	}
	t.header, t.rows, t.rowsAboveHeader = t.rows[at].cells, t.rows[at+1:], at
	// Files that were joined, and clients that print pages, repeat the header.
	t.rows = slices.DeleteFunc(t.rows, func(r row) bool { return slices.Equal(r.cells, t.header) })
	return nil
}

// findHeaderBelowTitle returns the index of a header with other rows above it; 0: there is none.
func (t *table) findHeaderBelowTitle() int {
	for i := 1; i < min(maxTitleRows+1, len(t.rows)-1); i++ {
		above, r := t.rows[i-1], t.rows[i]
		if !slices.ContainsFunc(above.cells, func(c string) bool { return !isIDLike(c) }) {
			return 0 // a title does not consist of IDs
		}
		if !looksLikeHeader(r.cells) || slices.Equal(r.cells, t.rows[0].cells) || looksLikeHeader(t.rows[0].cells) && len(t.rows[0].cells) >= len(r.cells) {
			continue
		}
		if len(r.cells) == 1 && isIDLike(t.rows[i+1].cells[0]) || len(r.cells) > 1 && (len(above.cells) != len(r.cells) || above.lineNumber < r.lineNumber-1) {
			return i
		}
	}
	return 0
}

// looksLikeHeader reports whether the cells contain a typical name of a column and no IDs.
func looksLikeHeader(cells []string) bool {
	return !slices.ContainsFunc(cells, isIDLike) && slices.ContainsFunc(cells, isTypicalColumnName)
}

// beginsWithHeader reports whether the first row clearly contains the names of the columns.
func (t *table) beginsWithHeader(column string) bool {
	first, below := t.rows[0].cells, t.rows[1:]
	isNamed := func(c string) bool {
		return strings.EqualFold(c, column) && !isNumber(c) && !strings.EqualFold(c, allColumnsKeyword)
	}
	switch {
	case t.rows[0].lineNumber == t.underlinedHeaderLine && !slices.ContainsFunc(first, isIDLike), column != "" && slices.ContainsFunc(first, isNamed):
		return true
	case len(first) > 1 && len(below) == 0:
		return looksLikeHeader(first) && slices.ContainsFunc(first, isIDColumnName) && !strings.EqualFold(column, allColumnsKeyword)
	case len(first) > 1:
		return looksLikeHeader(first) || slices.ContainsFunc(first, isIDColumnName) && !isIDLike(first[0]) ||
			t.hasUniformRows() && !slices.ContainsFunc(first, isIDLike) && slices.ContainsFunc(below[0].cells, isIDLike)
	}
	name := first[0]
	if len(below) > 0 && isNumberEmailOrUUID(below[0].cells[0]) {
		return isTypicalColumnName(name) || containsChinese(name) && !strings.ContainsFunc(name, unicode.IsDigit) && !strings.EqualFold(column, allColumnsKeyword)
	}
	// In a list of names, a single word such as "user" can be the first name.
	return isTypicalColumnName(name) && (strings.Contains(normalizeColumnName(name), " ") || containsChinese(name) || userIDHeaderPattern.MatchString(normalizeColumnName(name)) ||
		genericIDHeaderPattern.MatchString(normalizeColumnName(name)) || len(below) > 0 && isIDLike(below[0].cells[0]))
}

func containsChinese(s string) bool {
	return strings.ContainsFunc(s, func(r rune) bool { return unicode.Is(unicode.Han, r) })
}

// hasAmbiguousFirstRow reports whether the only column has a word above values of one fixed form. The
// word can be a header with an unknown name.
func (t *table) hasAmbiguousFirstRow() bool {
	if len(t.rows) < 2 || len(t.rows[0].cells) > 1 || classifyValue(t.rows[0].cells[0]) < kindWord || isTotalRow(t.rows[1]) {
		return false
	}
	return !slices.ContainsFunc(t.rows[1:], func(r row) bool {
		return !isTotalRow(r) && (len(r.cells) > 1 || !isNumberEmailOrUUID(r.cells[0]))
	})
}

var (
	// totalLabelPattern matches the first cell of a row with sums.
	totalLabelPattern = regexp.MustCompile(`(?i)^((grand |sub-?)?totals?|sum|count|合计|总计|小计|共计|总数|汇总)([ :：]+[0-9.,]*)?$|^(共|共计|合计|总计) ?[0-9]+ ?(条|行|人|个)(记录)?$`)
	// amountPattern matches the other cells of such a row.
	amountPattern = regexp.MustCompile(`^[-+$€£¥￥]?[0-9., ]*%?$`)
)

// isTotalRow reports whether a row consists of a label such as "Total" and numbers.
func isTotalRow(r row) bool {
	at := slices.IndexFunc(r.cells, func(c string) bool { return c != "" })
	return !isIDLike(r.cells[at]) && totalLabelPattern.MatchString(r.cells[at]) &&
		!slices.ContainsFunc(r.cells[at+1:], func(c string) bool { return !amountPattern.MatchString(c) })
}

// dropTotalRows removes the rows with sums and returns a warning that names them. In a list of
// names, a label such as "total" can be a name: it stays, with a warning.
func (t *table) dropTotalRows() (warnings []string) {
	var found []row
	hasDigits := false
	for _, r := range t.rows {
		if isTotalRow(r) {
			found = append(found, r)
		} else if !hasDigits {
			hasDigits = slices.ContainsFunc(r.cells, isIDLike)
		}
	}
	if len(found) == 0 {
		return nil
	}
	shown := formatExamples(len(found), func(i int) string {
		return fmt.Sprintf("line %d %s", found[i].lineNumber, truncateAndQuote(strings.Join(found[i].cells, " ")))
	})
	if !hasDigits && !slices.ContainsFunc(found, func(r row) bool { return len(r.cells) > 1 }) {
		return []string{"kept as an id, but may be the label of a total: " + shown}
	}
	t.rows = slices.DeleteFunc(t.rows, isTotalRow)
	return []string{"skipped rows with totals: " + shown}
}
