package ids

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// cellSeparators are the characters that can separate the cells of a line.
const cellSeparators = "\t;,|，；、│"

// parseTable splits a text into rows. It uses the separator that occurs in most lines.
func parseTable(content string) (*table, error) {
	if strings.HasPrefix(content, "```") {
		return nil, errors.New("line 1 is a Markdown code fence: remove the opening and closing fences")
	}
	if err := checkSize(content); err != nil {
		return nil, err
	}
	t := &table{}
	content, t.underlinedHeaderLine = stripTableBorders(content)
	content, isList := stripListBrackets(content)
	content, cut, err := stripComments(content)
	if err != nil {
		return nil, err
	}
	t.linesWithTrailingComment = cut
	separator := detectSeparator(content)
	if after, ok := strings.CutPrefix(content, "sep="); ok { // this line sets the separator for Excel
		s, size := utf8.DecodeRuneInString(after)
		content, separator = after[size:], s
	}
	if separator == 0 && !strings.Contains(content, `"`) {
		return t, t.addPlainTextRows(content)
	}
	if err := t.addCSVRows(content, separator); err != nil {
		return nil, err
	}
	if isList { // the line breaks in a list have no meaning
		t.splitCellsIntoRows()
	}
	return t, nil
}

// checkSize returns an error if the text has too many lines or cells.
func checkSize(content string) error {
	lines := strings.Count(content, "\n")
	if lines > maxLines {
		return fmt.Errorf("the file has %d lines, which exceeds the limit of %d: split the file into several lists", lines, maxLines)
	}
	most := 0
	for _, s := range cellSeparators {
		most = max(most, strings.Count(content, string(s)))
	}
	if lines+most > maxCells {
		return errTooManyCells
	}
	return nil
}

var errTooManyCells = fmt.Errorf("the file exceeds the limit of %d cells: save only the column with the ids", maxCells)

// addCSVRows adds the rows of a text in CSV format.
func (t *table) addCSVRows(content string, separator rune) error {
	in := csv.NewReader(strings.NewReader(content))
	in.FieldsPerRecord, in.LazyQuotes, in.TrimLeadingSpace = -1, true, separator != '\t'
	if separator != 0 {
		in.Comma = separator
	}
	for {
		cells, err := in.Read()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		line, _ := in.FieldPos(0)
		t.addRow(line, cells)
	}
}

func (t *table) addRow(line int, cells []string) {
	if r := newRow(line, cells); len(r.cells) > 0 {
		t.rows = append(t.rows, r)
	}
}

// splitCellsIntoRows gives each cell its own row.
func (t *table) splitCellsIntoRows() {
	rows := t.rows
	t.rows = nil
	for _, r := range rows {
		for i := range r.cells {
			t.addRow(r.lineNumber, r.cells[i:i+1])
		}
	}
}

// addPlainTextRows adds the rows of a text without separators. An ID may contain spaces, so the words of a
// line become cells only if most lines have several words and one of them looks like an ID.
func (t *table) addPlainTextRows(content string) error {
	t.rows = make([]row, 0, strings.Count(content, "\n")+1)
	n, spaced, words, onlyIDs := 0, 0, 0, true
	for line := range strings.Lines(content) {
		n++
		line = strings.TrimSpace(line)
		for _, bullet := range []string{"- ", "* ", "• "} {
			line = strings.TrimPrefix(line, bullet)
		}
		t.addRow(n, []string{line})
		count, ids := countWords(line)
		if words += count; count > 1 && ids > 0 {
			spaced++
		}
		onlyIDs = onlyIDs && ids == count
	}
	if spaced == 0 || !onlyIDs && 2*spaced < len(t.rows) {
		return nil
	}
	if words > maxCells {
		return errTooManyCells
	}
	for i, r := range t.rows {
		if !groupedPhonePattern.MatchString(r.cells[0]) {
			t.rows[i] = newRow(r.lineNumber, strings.Fields(r.cells[0]))
		}
	}
	t.rows = slices.DeleteFunc(t.rows, func(r row) bool { return len(r.cells) == 0 })
	t.isTabularFormat, t.isSplitAtSpaces = !onlyIDs, true
	return nil
}

// countWords returns the number of words in a line, and how many of them look like IDs.
func countWords(line string) (words, ids int) {
	for w := range strings.FieldsSeq(line) {
		if words++; isIDLike(cleanCell(w)) {
			ids++
		}
	}
	return words, ids
}

// detectSeparator returns the separator that occurs outside of quotes in most lines; 0: none.
func detectSeparator(content string) rune {
	best, most := rune(0), 0
	for _, s := range cellSeparators {
		if !strings.ContainsRune(content, s) {
			continue
		}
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

// quotePairs contains the pairs of quotes that programs and keyboards put around a value. Exported
// tables use ="…" to prevent rounding in a spreadsheet.
var quotePairs = [][2]string{{`="`, `"`}, {"'", "'"}, {"`", "`"}, {"“", "”"}, {"‘", "’"}}

// fullWidthNumberPattern matches a number that was typed with a Chinese keyboard.
var fullWidthNumberPattern = regexp.MustCompile(`^[0-9０-９]+$`)

// cleanCell returns the value of a cell, without white space, quotes and invisible characters around
// it.
func cleanCell(cell string) string {
	cell = strings.TrimFunc(cell, func(r rune) bool { return unicode.IsSpace(r) || r >= utf8.RuneSelf && unicode.Is(unicode.Cf, r) })
	for _, q := range quotePairs {
		if inner, ok := strings.CutPrefix(cell, q[0]); ok && strings.HasSuffix(inner, q[1]) {
			return strings.TrimSpace(strings.TrimSuffix(inner, q[1]))
		}
	}
	if len(cell) > 1 && (cell[0] == '\'' || cell[0] == '`') && isNumber(cell[1:]) { // marks a number as text in a spreadsheet
		return cell[1:]
	}
	if containsNonASCII(cell) && fullWidthNumberPattern.MatchString(cell) {
		return strings.Map(func(r rune) rune {
			if r >= '０' {
				return r - '０' + '0'
			}
			return r
		}, cell)
	}
	return cell
}
