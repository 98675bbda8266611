package ids

import (
	"regexp"
	"strings"
)

// rowCountFooterPattern matches the line in which a database client counts the rows of its table.
var rowCountFooterPattern = regexp.MustCompile(`^(\(\d+ (rows?( affected)?|行记录|行受影响)\)|\d+ rows? (in set|selected).*|Time: [0-9.]+ ms.*)$`)

// isHorizontalRule reports whether a line, without white space around it, only draws a horizontal line.
func isHorizontalRule(line string) bool {
	return strings.Trim(line, "-=+|: ─━═┼├┤┌┐└┘┬┴│") == "" &&
		(strings.Contains(line, "--") || strings.Contains(line, "==") || strings.ContainsAny(line, "─━═"))
}

// stripTableBorders removes what database clients and Markdown draw around a table: rulers, the bars at
// both ends of each line, and the count of rows. Line numbers stay the same. header is the number
// of the line that a ruler separates from all other rows; 0: there is none.
func stripTableBorders(content string) (_ string, header int) {
	var b strings.Builder
	b.Grow(len(content))
	n, rows, last, isQuoted := 0, 0, 0, false
	for line := range strings.Lines(content) {
		n++
		trimmed := strings.TrimSpace(line)
		switch {
		case isQuoted || trimmed == "" || trimmed[0] == '#':
		case isHorizontalRule(trimmed):
			if rows == 1 && last == n-1 {
				header = last
			}
			line = "\n"
		case strings.Contains(trimmed, " ") && rowCountFooterPattern.MatchString(trimmed):
			line = "\n"
		default:
			rows, last = rows+1, n
			for _, bar := range []string{"|", "│"} {
				if inner, ok := strings.CutPrefix(trimmed, bar+" "); ok && strings.HasSuffix(inner, bar) {
					line = strings.TrimSuffix(inner, bar) + "\n"
				}
			}
		}
		isQuoted = isQuoted != (strings.Count(line, `"`)%2 == 1)
		b.WriteString(line)
	}
	return b.String(), header
}

// stripListBrackets removes the brackets around a text that is one list in JSON, Python or SQL. Line
// numbers stay the same.
func stripListBrackets(content string) (_ string, isList bool) {
	trimmed := strings.TrimSuffix(strings.TrimSpace(content), ";")
	for _, pair := range []string{"[]", "()"} {
		if len(trimmed) < 2 || trimmed[0] != pair[0] || trimmed[len(trimmed)-1] != pair[1] {
			continue
		}
		if inner := trimmed[1 : len(trimmed)-1]; !strings.ContainsAny(inner, pair+"{}") {
			return content[:strings.IndexByte(content, pair[0])] + inner, true
		}
	}
	return content, false
}
