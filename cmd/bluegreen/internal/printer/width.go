package printer

import "golang.org/x/text/width"

// runeWidth returns how many columns of a terminal a character takes: two for a Chinese one.
func runeWidth(r rune) int {
	if kind := width.LookupRune(r).Kind(); kind == width.EastAsianWide || kind == width.EastAsianFullwidth {
		return 2
	}
	return 1
}

// displayWidth returns how many columns of a terminal a text takes.
func displayWidth(text string) (columns int) {
	for _, r := range text {
		columns += runeWidth(r)
	}
	return columns
}

// cutToWidth returns the longest beginning of a text that fits into the columns.
func cutToWidth(text string, columns int) string {
	for i, r := range text {
		if columns -= runeWidth(r); columns < 0 {
			return text[:i]
		}
	}
	return text
}
