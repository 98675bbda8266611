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

// separators are the characters that can separate the cells of a line.
const separators = "\t;,|，；、│"

// parse splits a text into rows. It uses the separator that occurs in most lines.
func parse(content string) (*table, error) {
	if strings.HasPrefix(content, "```") {
		return nil, errors.New("line 1 is a code fence of Markdown: remove it and the closing one")
	}
	if err := checkSize(content); err != nil {
		return nil, err
	}
	t := &table{}
	content, t.ruled = withoutFrame(content)
	content, isList := withoutBrackets(content)
	content, cut, err := withoutComments(content)
	if err != nil {
		return nil, err
	}
	t.cut = cut
	separator := separatorOf(content)
	if after, ok := strings.CutPrefix(content, "sep="); ok { // this line sets the separator for Excel
		s, size := utf8.DecodeRuneInString(after)
		content, separator = after[size:], s
	}
	if separator == 0 && !strings.Contains(content, `"`) {
		return t, t.addLines(content)
	}
	if err := t.addRecords(content, separator); err != nil {
		return nil, err
	}
	if isList { // the line breaks in a list have no meaning
		t.flatten()
	}
	return t, nil
}

// checkSize returns an error if the text has too many lines or cells.
func checkSize(content string) error {
	lines := strings.Count(content, "\n")
	if lines > maxLines {
		return fmt.Errorf("%d lines are more than the limit of %d: split the file into several lists", lines, maxLines)
	}
	most := 0
	for _, s := range separators {
		most = max(most, strings.Count(content, string(s)))
	}
	if lines+most > maxCells {
		return errCells
	}
	return nil
}

var errCells = fmt.Errorf("the file has more than the limit of %d cells: save only the column with the ids", maxCells)

// addRecords adds the rows of a text in CSV format.
func (t *table) addRecords(content string, separator rune) error {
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
		t.add(line, cells)
	}
}

func (t *table) add(line int, cells []string) {
	if r := newRow(line, cells); len(r.cells) > 0 {
		t.rows = append(t.rows, r)
	}
}

// flatten gives each cell its own row.
func (t *table) flatten() {
	rows := t.rows
	t.rows = nil
	for _, r := range rows {
		for i := range r.cells {
			t.add(r.line, r.cells[i:i+1])
		}
	}
}

// addLines adds the rows of a text without separators. An ID may contain spaces, so the words of a
// line become cells only if most lines have several words and one of them looks like an ID.
func (t *table) addLines(content string) error {
	t.rows = make([]row, 0, strings.Count(content, "\n")+1)
	n, spaced, words, onlyIDs := 0, 0, 0, true
	for line := range strings.Lines(content) {
		n++
		line = strings.TrimSpace(line)
		for _, bullet := range []string{"- ", "* ", "• "} {
			line = strings.TrimPrefix(line, bullet)
		}
		t.add(n, []string{line})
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
		return errCells
	}
	for i, r := range t.rows {
		if !groupedPhone.MatchString(r.cells[0]) {
			t.rows[i] = newRow(r.line, strings.Fields(r.cells[0]))
		}
	}
	t.rows = slices.DeleteFunc(t.rows, func(r row) bool { return len(r.cells) == 0 })
	t.hasColumns, t.atSpaces = !onlyIDs, true
	return nil
}

// countWords returns the number of words in a line, and how many of them look like IDs.
func countWords(line string) (words, ids int) {
	for w := range strings.FieldsSeq(line) {
		if words++; isIDLike(clean(w)) {
			ids++
		}
	}
	return words, ids
}

// separatorOf returns the separator that occurs outside of quotes in most lines; 0: none.
func separatorOf(content string) rune {
	best, most := rune(0), 0
	for _, s := range separators {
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

// quotes contains the pairs of quotes that programs and keyboards put around a value. Exported
// tables use ="…" to prevent rounding in a spreadsheet.
var quotes = [][2]string{{`="`, `"`}, {"'", "'"}, {"`", "`"}, {"“", "”"}, {"‘", "’"}}

// fullWidthNumber matches a number that was typed with a Chinese keyboard.
var fullWidthNumber = regexp.MustCompile(`^[0-9０-９]+$`)

// clean returns the value of a cell, without white space, quotes and invisible characters around
// it.
func clean(cell string) string {
	cell = strings.TrimFunc(cell, func(r rune) bool { return unicode.IsSpace(r) || r >= utf8.RuneSelf && unicode.Is(unicode.Cf, r) })
	for _, q := range quotes {
		if inner, ok := strings.CutPrefix(cell, q[0]); ok && strings.HasSuffix(inner, q[1]) {
			return strings.TrimSpace(strings.TrimSuffix(inner, q[1]))
		}
	}
	if len(cell) > 1 && (cell[0] == '\'' || cell[0] == '`') && isNumber(cell[1:]) { // marks a number as text in a spreadsheet
		return cell[1:]
	}
	if isNotASCII(cell) && fullWidthNumber.MatchString(cell) {
		return strings.Map(func(r rune) rune {
			if r >= '０' {
				return r - '０' + '0'
			}
			return r
		}, cell)
	}
	return cell
}
