package ids

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// form is what a value looks like.
type form int

const (
	number form = iota
	email
	uuid
	decimal
	date
	code    // letters and digits
	word    // no digits
	chinese // with Chinese characters
	phrase  // with spaces or unusual punctuation
	forms   // the number of forms
)

var formNames = [forms]string{"numbers", "e-mail addresses", "UUIDs", "decimal numbers", "dates", "letters and digits", "single words", "Chinese names", "several words"}

var (
	uuidForm = regexp.MustCompile(`^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$`)
	dateForm = regexp.MustCompile(`^(\d{4}[-/.]\d{1,2}[-/.]\d{1,2}|\d{1,2}[-/.]\d{1,2}[-/.](\d{2}|\d{4}))($|[ T])`)
)

func formOf(v string) form {
	whole, fraction, _ := strings.Cut(v, ".")
	switch {
	case isNumber(strings.TrimPrefix(v, "+")):
		return number
	case isNumber(whole) && isNumber(fraction):
		return decimal
	case len(v) == 36 && uuidForm.MatchString(v):
		return uuid
	case v != "" && isNumber(v[:1]) && dateForm.MatchString(v):
		return date
	case strings.ContainsFunc(v, func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(separators+"()<>", r) }):
		return phrase
	case strings.Contains(v, "@"):
		return email
	case isNotASCII(v) && isChinese(v):
		return chinese
	case strings.ContainsAny(v, "0123456789"):
		return code
	}
	return word
}

// hasFixedForm reports whether a value has a form that no name of a column has.
func hasFixedForm(v string) bool { return formOf(v) <= uuid }

func isNumber(s string) bool {
	for i := range len(s) {
		if s[i] < '0' || s[i] > '9' {
			return false
		}
	}
	return s != ""
}

// isIDLike reports whether a cell is a typical ID: one ASCII word with a digit or an @.
func isIDLike(cell string) bool {
	found := false
	for i := range len(cell) {
		switch c := cell[i]; {
		case '0' <= c && c <= '9', c == '@':
			found = true
		case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', c == '_', c == '.', c == ':', c == '+', c == '-':
		default:
			return false
		}
	}
	return found
}

// isMissing reports whether a cell is empty, or contains what programs write for no value. Some
// clients send these words as their ID, so a list with them would match the wrong requests.
func isMissing(cell string) bool {
	switch cell {
	case "", "-", "NULL", "null", "(null)", "<null>", `\N`, "NaN", "N/A", "n/a", "None":
		return true
	}
	return false
}

// minFixedLength is the number of digits from which numbers usually have a fixed length, as phone
// numbers do.
const minFixedLength = 8

// unusual returns warnings for the IDs that do not look like most others. lines contains the line
// of each ID.
func unusual(all []string, lines []int) (warnings []string) {
	var counts [forms]int
	found, lengths := make([]form, len(all)), map[int]int{}
	for i, id := range all {
		found[i] = formOf(id)
		if counts[found[i]]++; found[i] == number {
			lengths[len(id)]++
		}
	}
	warn := func(others string, differs func(i int) bool) {
		var at []int
		for i := range all {
			if differs(i) {
				at = append(at, i)
			}
		}
		if len(at) > 0 {
			shown := examples(len(at), func(i int) string { return fmt.Sprintf("line %d %s", lines[at[i]], quote(all[at[i]])) })
			warnings = append(warnings, fmt.Sprintf("taken as ids, but unlike the others, which are %s: %s", others, shown))
		}
	}
	common := form(slices.Index(counts[:], slices.Max(counts[:])))
	warn(formNames[common], func(i int) bool { return !resembles(found[i], common, len(all)-counts[common] > few(len(all))) })
	for length, n := range lengths {
		if length >= minFixedLength && 2*n > counts[number] && counts[number]-n <= few(counts[number]) {
			warn(fmt.Sprintf("numbers of %d digits", length), func(i int) bool { return found[i] == number && len(all[i]) != length })
		}
	}
	return warnings
}

// few returns how many of n values can be exceptions.
func few(n int) int { return max(2, n/100) }

// resembles reports whether a form is usual in a list in which another one is the most common. Some
// names contain digits. Many random codes contain only digits or only letters.
func resembles(f, common form, isVaried bool) bool {
	return f == common || common == word && f == code || common == code && isVaried && (f == word || f == number)
}

// maxQuoted is the maximum number of characters of a value in a message.
const maxQuoted = 40

func quote(v string) string {
	if utf8.RuneCountInString(v) > maxQuoted {
		v = string([]rune(v)[:maxQuoted]) + "…"
	}
	return strconv.Quote(v)
}
