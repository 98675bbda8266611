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

// valueKind is what a value looks like.
type valueKind int

const (
	kindNumber valueKind = iota
	kindEmail
	kindUUID
	kindDecimal
	kindDate
	kindAlphanumeric // letters and digits
	kindWord         // no digits
	kindChinese      // with Chinese characters
	kindPhrase       // with spaces or unusual punctuation
	kindCount        // the number of forms
)

var kindNames = [kindCount]string{"numbers", "e-mail addresses", "UUIDs", "decimal numbers", "dates", "letters and digits", "single words", "Chinese names", "several words"}

var (
	uuidPattern = regexp.MustCompile(`^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$`)
	datePattern = regexp.MustCompile(`^(\d{4}[-/.]\d{1,2}[-/.]\d{1,2}|\d{1,2}[-/.]\d{1,2}[-/.](\d{2}|\d{4}))($|[ T])`)
)

func classifyValue(v string) valueKind {
	whole, fraction, _ := strings.Cut(v, ".")
	switch {
	case isNumber(strings.TrimPrefix(v, "+")):
		return kindNumber
	case isNumber(whole) && isNumber(fraction):
		return kindDecimal
	case len(v) == 36 && uuidPattern.MatchString(v):
		return kindUUID
	case v != "" && isNumber(v[:1]) && datePattern.MatchString(v):
		return kindDate
	case strings.ContainsFunc(v, func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(cellSeparators+"()<>", r) }):
		return kindPhrase
	case strings.Contains(v, "@"):
		return kindEmail
	case containsNonASCII(v) && containsChinese(v):
		return kindChinese
	case strings.ContainsAny(v, "0123456789"):
		return kindAlphanumeric
	}
	return kindWord
}

// isNumberEmailOrUUID reports whether a value has a form that no name of a column has.
func isNumberEmailOrUUID(v string) bool { return classifyValue(v) <= kindUUID }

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

// isEmptyOrNull reports whether a cell is empty, or contains what programs write for no value. Some
// clients send these words as their ID, so a list with them would match the wrong requests.
func isEmptyOrNull(cell string) bool {
	switch cell {
	case "", "-", "NULL", "null", "(null)", "<null>", `\N`, "NaN", "N/A", "n/a", "None":
		return true
	}
	return false
}

// minFixedLengthDigits is the number of digits from which numbers usually have a fixed length, as phone
// numbers do.
const minFixedLengthDigits = 8

// warnAboutUnusualIDs returns warnings for the IDs that do not look like most others. lines contains the line
// of each ID.
func warnAboutUnusualIDs(all []string, lines []int) (warnings []string) {
	var counts [kindCount]int
	found, lengths := make([]valueKind, len(all)), map[int]int{}
	for i, id := range all {
		found[i] = classifyValue(id)
		if counts[found[i]]++; found[i] == kindNumber {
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
			shown := formatExamples(len(at), func(i int) string { return fmt.Sprintf("line %d %s", lines[at[i]], truncateAndQuote(all[at[i]])) })
			warnings = append(warnings, fmt.Sprintf("most ids are %s; these differ, but were kept: %s", others, shown))
		}
	}
	common := valueKind(slices.Index(counts[:], slices.Max(counts[:])))
	warn(kindNames[common], func(i int) bool {
		return !isCompatibleKind(found[i], common, len(all)-counts[common] > maxOutlierCount(len(all)))
	})
	for length, n := range lengths {
		if length >= minFixedLengthDigits && 2*n > counts[kindNumber] && counts[kindNumber]-n <= maxOutlierCount(counts[kindNumber]) {
			warn(fmt.Sprintf("numbers of %d digits", length), func(i int) bool { return found[i] == kindNumber && len(all[i]) != length })
		}
	}
	return warnings
}

// maxOutlierCount returns how many of n values can be exceptions.
func maxOutlierCount(n int) int { return max(2, n/100) }

// isCompatibleKind reports whether a form is usual in a list in which another one is the most common. Some
// names contain digits. Many random codes contain only digits or only letters.
func isCompatibleKind(f, common valueKind, isVaried bool) bool {
	return f == common || common == kindWord && f == kindAlphanumeric || common == kindAlphanumeric && isVaried && (f == kindWord || f == kindNumber)
}

// maxQuotedLength is the maximum number of characters of a value in a message.
const maxQuotedLength = 40

func truncateAndQuote(v string) string {
	if utf8.RuneCountInString(v) > maxQuotedLength {
		v = string([]rune(v)[:maxQuotedLength]) + "…"
	}
	return strconv.Quote(v)
}
