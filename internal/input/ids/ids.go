// Package ids reads lists of IDs, for example of users, from common files: one ID per line,
// several IDs per line, and tables exported from a spreadsheet or a database.
//
// A list is either read completely or rejected. No ID is guessed, truncated or dropped.
package ids

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/bluegreen-go/bluegreen/internal/input/text"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

// List is the result of reading a file.
type List struct {
	IDs []string
	// Column is the table column that contains the IDs; empty: the file is not a table.
	Column string
	// Header is the first line if it is the header of the only column. It is not part of IDs.
	Header string
	// Above is the number of skipped lines above the header of a table.
	Above int
}

// Text returns the IDs, one per line.
func (l *List) Text() string {
	if len(l.IDs) == 0 {
		return ""
	}
	return strings.Join(l.IDs, "\n") + "\n"
}

// Read reads the IDs from the content of a file. column is the name or the number (from 1) of the
// table column with the IDs. If it is empty, Read detects the column.
func Read(raw []byte, column string) (*List, error) {
	content, err := text.Decode(raw)
	guess, guessed := errors.AsType[*text.EncodingError](err)
	if guessed && guess.Guess != "" {
		content = guess.Guess
	} else if err != nil {
		return nil, err
	}
	if strings.HasPrefix(content, "```") {
		return nil, errors.New("line 1 is a code fence of Markdown: remove it and the closing one")
	}
	t, err := parse(content)
	if err != nil {
		return nil, err
	}
	l, err := t.list(column)
	if err != nil {
		return nil, err
	}
	if guessed && slices.ContainsFunc(l.IDs, func(id string) bool { return strings.ContainsFunc(id, func(r rune) bool { return r >= utf8.RuneSelf }) }) {
		return nil, guess // most files contain only ASCII IDs, for which the guessed encoding does not matter
	}
	return l, nil
}

// row is a line with IDs.
type row struct {
	line  int
	cells []string
}

// table contains the rows and cells of a file.
type table struct {
	rows   []row
	header []string // names of the columns; nil: no header
	above  int      // number of rows above the header, such as a title
	cut    []int    // numbers of the lines that end in a comment
}

// separators are the characters that can separate the cells of a line.
const separators = "\t;,|，；、"

// parse splits a text into rows. It uses the separator that occurs in most lines.
func parse(content string) (*table, error) {
	content, cut, err := withoutComments(content)
	if err != nil {
		return nil, err
	}
	separator := separatorOf(content)
	if after, ok := strings.CutPrefix(content, "sep="); ok { // this line sets the separator for Excel
		s, size := utf8.DecodeRuneInString(after)
		content, separator = after[size:], s
	}
	if separator == 0 && !strings.Contains(content, `"`) {
		t := &table{cut: cut}
		n := 0
		for line := range strings.Lines(content) {
			n++
			if line = strings.TrimSpace(line); line != "" {
				t.rows = append(t.rows, row{n, []string{line}})
			}
		}
		return t.withBlanks().withHeader(), nil
	}
	in := csv.NewReader(strings.NewReader(content))
	in.FieldsPerRecord, in.LazyQuotes, in.TrimLeadingSpace = -1, true, separator != '\t'
	if separator != 0 {
		in.Comma = separator
	}
	t := &table{cut: cut}
	for {
		cells, err := in.Read()
		if errors.Is(err, io.EOF) {
			return t.withBlanks().withHeader(), nil
		}
		if err != nil {
			return nil, err
		}
		line, _ := in.FieldPos(0)
		for i, c := range cells {
			c = strings.TrimSpace(c)
			if after, ok := strings.CutPrefix(c, `="`); ok { // exported tables use this form to prevent rounding in a spreadsheet
				c = strings.TrimSuffix(after, `"`)
			}
			cells[i] = c
		}
		for len(cells) > 0 && cells[len(cells)-1] == "" {
			cells = cells[:len(cells)-1]
		}
		if len(cells) > 0 {
			t.rows = append(t.rows, row{line, cells})
		}
	}
}

// separatorOf returns the separator that occurs outside of quotes in most lines; 0: none.
func separatorOf(content string) rune {
	if !strings.ContainsAny(content, separators) {
		return 0
	}
	best, most := rune(0), 0
	for _, s := range separators {
		n := 0
		for line := range strings.Lines(content) {
			quoted := false
			for _, r := range line {
				if r == '"' {
					quoted = !quoted
				}
				if r == s && !quoted {
					n++
					break
				}
			}
		}
		if n > most {
			best, most = s, n
		}
	}
	return best
}

var numeric = regexp.MustCompile(`^[0-9]+$`)

// withBlanks splits lines at spaces if all IDs are numeric. Other IDs may contain spaces.
func (t *table) withBlanks() *table {
	several := false
	for _, r := range t.rows {
		if len(r.cells) != 1 {
			return t
		}
		words := strings.Fields(r.cells[0])
		several = several || len(words) > 1
		if slices.ContainsFunc(words, func(w string) bool { return !numeric.MatchString(w) }) {
			return t
		}
	}
	if several {
		for i := range t.rows {
			t.rows[i].cells = strings.Fields(t.rows[i].cells[0])
		}
	}
	return t
}

var (
	// idName matches typical names of ID columns.
	idName = regexp.MustCompile(`(?i)^(id|ids|uid|uuid|openid|unionid|key|[a-z]+[ _-]?ids?|user|users|username|userid|tenant|tenants|member|customer|account|.*(编号|编码|用户|账号|帐号|会员|租户|ID|id|标识))$`)
	// idLike matches cells that can be IDs: they contain a digit. Dates are excluded by isDate.
	idLike = regexp.MustCompile(`^[A-Za-z0-9_.:@+-]*[0-9][A-Za-z0-9_.:@+-]*$`)
	isDate = regexp.MustCompile(`^\d{2,4}[-/.]\d{1,2}[-/.]\d{1,4}`)
)

// columns returns the number of cells per row; 0 if it differs between rows.
func (t *table) columns() int {
	n := 0
	for i, r := range t.rows {
		if i > 0 && len(r.cells) != n {
			return 0
		}
		n = len(r.cells)
	}
	return n
}

// withHeader removes the first row if it contains the names of the columns: it has no digits, and
// the rows below have digits in the ID column.
func (t *table) withHeader() *table {
	t.withoutTitle()
	if len(t.rows) == 1 && isHeader(t.rows[0].cells) { // a header without rows
		t.header, t.rows = t.rows[0].cells, nil
	}
	if len(t.rows) < 2 {
		return t
	}
	first := t.rows[0].cells
	for i, name := range first {
		if !idName.MatchString(name) || idLike.MatchString(name) {
			continue
		}
		below := t.rows[1].cells
		if len(first) == 1 && len(below) == 1 && !idLike.MatchString(below[0]) && !strings.ContainsAny(name, "_ ") && !strings.EqualFold(name, "id") {
			continue // the first name in a list of names can be "user"
		}
		if i < len(below) || len(first) > 1 {
			t.header, t.rows = first, t.rows[1:]
			return t
		}
	}
	if n := t.columns(); n > 1 && !slices.ContainsFunc(first, idLike.MatchString) && slices.ContainsFunc(t.rows[1].cells, idLike.MatchString) {
		t.header, t.rows = first, t.rows[1:]
	}
	return t
}

// maxTitle is the maximum number of rows above a header.
const maxTitle = 10

// withoutTitle removes the rows above the header. Their length differs from that of the header,
// which is the same for all rows below it.
func (t *table) withoutTitle() {
	for i := 1; i < min(maxTitle, len(t.rows)-1); i++ {
		width := (&table{rows: t.rows[i:]}).columns()
		alike := slices.ContainsFunc(t.rows[:i], func(r row) bool { return len(r.cells) == width })
		if width > 1 && !alike && isHeader(t.rows[i].cells) {
			t.rows, t.above = t.rows[i:], i
			return
		}
	}
}

// isHeader reports whether the cells can only be names of columns.
func isHeader(cells []string) bool {
	return !slices.ContainsFunc(cells, idLike.MatchString) && slices.ContainsFunc(cells, func(name string) bool {
		return idName.MatchString(name) && (len(cells) > 1 || strings.ContainsAny(name, "_ ") || strings.IndexFunc(name, func(r rune) bool { return r >= utf8.RuneSelf }) >= 0)
	})
}

// isMixed reports whether rows with several cells contain both IDs and other values. The file is
// then a table in an unknown format.
func (t *table) isMixed() bool {
	several, ids, others := false, false, false
	for _, r := range t.rows {
		several = several || len(r.cells) > 1
		for _, c := range r.cells {
			like := c == "" || idLike.MatchString(c)
			ids, others = ids || like, others || !like
		}
	}
	return several && len(t.rows) > 1 && ids && others
}

// isTable reports whether the cells of a row have different meanings.
func (t *table) isTable() bool {
	if t.header != nil {
		return len(t.header) > 1
	}
	return t.columns() > 1 && len(t.rows) > 1
}

func (t *table) list(column string) (*List, error) {
	l := &List{Above: t.above}
	at := -1
	switch {
	case len(t.rows) == 0:
		return l, nil
	case strings.EqualFold(column, everyCell) && !slices.Contains(t.names(), column):
	case column != "":
		i, err := t.find(column)
		if err != nil {
			return nil, err
		}
		at = i
	case t.isTable(), t.isMixed():
		i, err := t.only()
		if err != nil {
			return nil, err
		}
		at = i
	case t.header != nil:
		l.Header = t.header[0]
	}
	if at >= 0 {
		l.Column = t.name(at)
	}
	for _, r := range t.rows {
		cells := r.cells
		if at >= 0 {
			if _, isCut := slices.BinarySearch(t.cut, r.line); isCut && at >= len(cells) {
				return nil, fmt.Errorf("line %d: %w", r.line, &value.Error{Value: "#", Cause: "begins a comment before the column with the ids", Want: "quotes around the cell with it"})
			}
			if at >= len(cells) || cells[at] == "" {
				continue // the row contains no ID
			}
			cells = cells[at : at+1]
		}
		for _, id := range cells {
			if id == "" {
				continue
			}
			if err := check(id); err != nil {
				return nil, fmt.Errorf("line %d: %w", r.line, err)
			}
			l.IDs = append(l.IDs, id)
		}
	}
	return l, zeros(l.IDs)
}

// name returns the name of a column, or its number if it has no name.
func (t *table) name(i int) string {
	if i < len(t.header) && t.header[i] != "" {
		return t.header[i]
	}
	return strconv.Itoa(i + 1)
}

func (t *table) names() []string {
	width := len(t.header)
	for _, r := range t.rows {
		width = max(width, len(r.cells))
	}
	names := make([]string, width)
	for i := range names {
		names[i] = t.name(i)
	}
	return names
}

// find returns the index of the column that the operator has named.
func (t *table) find(column string) (int, error) {
	names := t.names()
	if i := slices.IndexFunc(names, func(n string) bool { return strings.EqualFold(n, strings.TrimSpace(column)) }); i >= 0 {
		return i, nil
	}
	if n, err := strconv.Atoi(strings.TrimSpace(column)); err == nil && 1 <= n && n <= len(names) {
		return n - 1, nil
	}
	return 0, value.Unknown(column, "is no column of the file", names...)
}

// ColumnError means that several columns of a table, or none, can contain the IDs.
type ColumnError struct{ Names []string }

func (e *ColumnError) Error() string {
	return fmt.Sprintf("the file has the columns %s, and more than one or none has ids: name it, as in --column %s, or say --column all for every cell", strings.Join(e.Names, ", "), e.Names[0])
}

// everyCell is the column name that selects all cells, for several IDs per line.
const everyCell = "all"

// only returns the single column with IDs. It checks the names of the columns first, and then
// their content.
func (t *table) only() (int, error) {
	names := t.names()
	for _, fits := range []func(int) bool{
		func(i int) bool { return i < len(t.header) && idName.MatchString(t.header[i]) },
		func(i int) bool {
			return !slices.ContainsFunc(t.rows, func(r row) bool {
				return i < len(r.cells) && r.cells[i] != "" && (!idLike.MatchString(r.cells[i]) || isDate.MatchString(r.cells[i]))
			})
		},
	} {
		var found []int
		for i := range names {
			if fits(i) {
				found = append(found, i)
			}
		}
		if len(found) == 1 {
			return found[0], nil
		}
		if len(found) > 1 {
			break
		}
	}
	return 0, &ColumnError{names}
}
