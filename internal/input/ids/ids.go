// Package ids reads lists of IDs, for example of users, from common files: one ID per line,
// several IDs per line, tables exported from a spreadsheet or printed by a database client, and
// Excel workbooks.
//
// If a file can be read in several ways, the error names the candidates. The result names the lines
// that were skipped and the IDs that differ from the others.
//
// The package links a reader of workbooks, so only the command imports it.
package ids

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Limits of a file. They are checked before the file is split into cells.
const (
	maxLines = 4_000_000
	maxCells = 20_000_000
)

// List is the result of reading a file.
type List struct {
	IDs []string
	// Sheet is the sheet that contains the IDs; empty: the file is not a workbook.
	Sheet string
	// Column is the table column that contains the IDs; empty: the file is not a table.
	Column string
	// Header is the first line if it is the header of the only column. It is not part of IDs.
	Header string
	// LinesAboveHeader is the number of skipped lines above the header of a table.
	LinesAboveHeader int
	// Warnings names skipped rows, and IDs that do not look like the others.
	Warnings []string
}

// Text returns the IDs, one per line.
func (l *List) Text() string {
	if len(l.IDs) == 0 {
		return ""
	}
	return strings.Join(l.IDs, "\n") + "\n"
}

// Selection says where the IDs are in a file. [Read] detects what is empty.
type Selection struct {
	Sheet  string // name of a sheet in a workbook
	Column string // name or number (from 1) of a column; "all": every cell
}

// Read reads the IDs from the content of a file.
func Read(raw []byte, in Selection) (*List, error) {
	if IsWorkbook(raw) {
		return readWorkbook(raw, in)
	}
	if in.Sheet != "" {
		return nil, errors.New("--sheet applies only to Excel workbooks, but the file is not a workbook")
	}
	content, isGBK, err := Decode(raw)
	if err != nil {
		return nil, err
	}
	t, err := parseTable(content)
	if err != nil {
		return nil, err
	}
	l, err := t.extractIDs(in.Column)
	if err != nil {
		return nil, err
	}
	if isGBK {
		if err := checkASCII(l.IDs); err != nil {
			return nil, err
		}
	}
	return l, nil
}

func containsNonASCII(s string) bool {
	return strings.ContainsFunc(s, func(r rune) bool { return r >= utf8.RuneSelf })
}

// row is a line with at least one value.
type row struct {
	lineNumber   int
	cells        []string // without empty cells at the end
	rawCellCount int      // number of cells, with empty ones at the end
}

// newRow cleans the cells of a line. The row has no cells if the line has no values.
func newRow(line int, cells []string) row {
	r := row{lineNumber: line, rawCellCount: len(cells)}
	for i, c := range cells {
		if cells[i] = cleanCell(c); cells[i] != "" {
			r.cells = cells[:i+1]
		}
	}
	return r
}

// cell returns the value in a column; "" if the row has none.
func (r row) cell(column int) string {
	if column < len(r.cells) {
		return r.cells[column]
	}
	return ""
}

// table contains the rows and cells of a file.
type table struct {
	rows                     []row
	header                   []string // names of the columns; nil: no header
	rowsAboveHeader          int      // number of rows above the header, such as a title
	linesWithTrailingComment []int    // numbers of the lines that end in a comment
	underlinedHeaderLine     int      // number of the line that a ruler marks as the header; 0: none
	// isTabularFormat is true if the format shows that the cells of a row have different meanings.
	isTabularFormat bool
	// isSplitAtSpaces is true if the cells are the words of lines that could also be whole IDs.
	isSplitAtSpaces bool
}

// extractIDs selects the column and returns its IDs.
func (t *table) extractIDs(column string) (*List, error) {
	if err := t.extractHeader(strings.TrimSpace(column)); err != nil {
		return nil, err
	}
	l := &List{LinesAboveHeader: t.rowsAboveHeader, Warnings: t.dropTotalRows()}
	if len(t.rows) == 0 {
		return l, nil
	}
	at, err := t.selectColumn(strings.TrimSpace(column))
	if err != nil {
		return nil, err
	}
	if at != allColumnsIndex {
		l.Column = t.columnName(at)
	} else if len(t.header) == 1 {
		l.Header = t.header[0]
	}
	lines, empty, err := t.collectColumnIDs(l, at)
	if err != nil {
		return nil, err
	}
	if len(empty) > 0 {
		l.Warnings = append(l.Warnings, "skipped rows without an id: "+formatExamples(len(empty), func(i int) string { return fmt.Sprint("line ", empty[i]) }))
	}
	l.Warnings = append(l.Warnings, warnAboutUnusualIDs(l.IDs, lines)...)
	if t.header == nil && len(l.IDs) > 1 && isTypicalColumnName(l.IDs[0]) {
		l.Warnings = append(l.Warnings, fmt.Sprintf("line %d: %q was read as an id; if it is a header, add --column %s", lines[0], l.IDs[0], message.ShellWord(l.IDs[0])))
	}
	return l, checkNotRoundedToZeros(l.IDs)
}

// collectColumnIDs adds the IDs in a column to the list. It returns the line of each ID, and the lines of
// the rows without one.
func (t *table) collectColumnIDs(l *List, at int) (lines, empty []int, err error) {
	l.IDs, lines = make([]string, 0, len(t.rows)), make([]int, 0, len(t.rows))
	for _, r := range t.rows {
		cells := r.cells
		if at != allColumnsIndex {
			if _, isCut := slices.BinarySearch(t.linesWithTrailingComment, r.lineNumber); isCut && at >= len(cells) {
				return nil, nil, fmt.Errorf("line %d: %w", r.lineNumber, &value.Error{Value: "#", Cause: "begins a comment before the column with the ids", Want: "quotes around the cell that contains the #"})
			}
			cells = cells[min(at, len(cells)):min(at+1, len(cells))]
		}
		before := len(lines)
		for _, id := range cells {
			if isEmptyOrNull(id) {
				continue
			}
			if err := validateID(id); err != nil {
				return nil, nil, fmt.Errorf("line %d: %w", r.lineNumber, err)
			}
			l.IDs, lines = append(l.IDs, id), append(lines, r.lineNumber)
		}
		if len(lines) == before {
			empty = append(empty, r.lineNumber)
		}
	}
	return lines, empty, nil
}

// maxExamples is the number of lines or values that a message names.
const maxExamples = 3

// formatExamples joins the first of n items and counts the others.
func formatExamples(n int, item func(i int) string) string {
	shown := make([]string, min(n, maxExamples))
	for i := range shown {
		shown[i] = item(i)
	}
	if n > maxExamples {
		return fmt.Sprintf("%s and %d more", strings.Join(shown, ", "), n-maxExamples)
	}
	return strings.Join(shown, ", ")
}
