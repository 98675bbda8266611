package ids

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

// stripComments removes comments. They begin with a # that is outside of quotes, and at the
// beginning of a line or after white space. Line numbers stay the same. cut contains the numbers of
// the lines that had other content before the comment. An open quote is an error, because it would
// make one cell of all lines after it.
func stripComments(content string) (_ string, cut []int, err error) {
	if !strings.ContainsAny(content, `#"`) {
		return content, nil, nil
	}
	n, quoted, opened := 0, false, 0
	var b strings.Builder
	b.Grow(len(content))
	for line := range strings.Lines(content) {
		n++
		if !quoted {
			opened = n
		}
		var at int
		if at, quoted = findCommentStart(line, quoted); at >= 0 {
			if line = strings.TrimSpace(line[:at]); line != "" {
				cut = append(cut, n)
			}
			line += "\n"
		}
		b.WriteString(line)
	}
	if quoted {
		return "", nil, fmt.Errorf("line %d: %w", opened, &value.Error{Value: `"`, Cause: "starts an unterminated quoted cell", Want: "a closing quote"})
	}
	return b.String(), cut, nil
}

// findCommentStart returns the index at which the comment of a line begins; -1: it has none. quoted means
// that the line begins inside of a quoted cell, open that it ends inside of one.
func findCommentStart(line string, quoted bool) (at int, open bool) {
	first, blank := true, true // only white space since the beginning of the cell; before this character
	for i := 0; i < len(line); {
		r, size := utf8.DecodeRuneInString(line[i:])
		switch {
		case quoted && strings.HasPrefix(line[i:], `""`): // stands for one quote
			size++
		case quoted:
			quoted = r != '"' || !quoteEndsCell(line[i+size:])
		case r == '"' && first:
			quoted = true
		case r == '#' && blank:
			return i, false
		default:
			first = strings.ContainsRune(cellSeparators, r) || first && unicode.IsSpace(r)
		}
		blank = unicode.IsSpace(r)
		i += size
	}
	return -1, quoted
}

// quoteEndsCell reports whether a quote before the text ends its cell. Other quotes belong to the cell.
func quoteEndsCell(after string) bool {
	next, _ := utf8.DecodeRuneInString(after)
	return after == "" || strings.ContainsRune("\r\n"+cellSeparators, next) || strings.HasPrefix(strings.TrimSpace(after), "#")
}
