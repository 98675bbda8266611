// Package value parses single values and short lists in the forms that people type and tools
// write, in files, flags and environment variables. It accepts a value if it is unambiguous.
// Otherwise it returns an error with the value, the cause and the expected form.
//
// It imports only the standard library and package message, so that every package can use it.
package value

import (
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Error describes a value that cannot be parsed, in input that only the command reads. An error that can reach the
// panel has a declared format instead, with [Shorten] of the value.
type Error struct {
	Value   string // original text
	Cause   string // the cause, such as "is not a colour"
	Want    string // the expected form, with an example; may be empty
	Nearest string // the most similar valid word; may be empty
}

// Error returns one sentence with the value, the cause, the expected form and the most similar
// valid word.
func (e *Error) Error() string {
	text := strconv.Quote(Shorten(e.Value)) + " " + e.Cause
	if e.Want != "" {
		text += ": want " + e.Want
	}
	return text + Meant(e.Nearest, e.Nearest).String()
}

// maxQuotedLength is the maximum number of characters of a value in an error.
const maxQuotedLength = 60

// Shorten limits the length of a value for an error.
func Shorten(text string) string {
	if utf8.RuneCountInString(text) > maxQuotedLength {
		return string([]rune(text)[:maxQuotedLength]) + "…"
	}
	return text
}

// Word returns the known word that matches text. It ignores case and surrounding white space.
// kind describes the words in an error, with an article: "a colour".
func Word(text, kind string, known ...string) (string, error) {
	typed := strings.TrimSpace(text)
	for _, w := range known {
		if strings.EqualFold(w, typed) {
			return w, nil
		}
	}
	return "", Unknown(text, "is not "+kind, known...)
}

// maxListedWords is the maximum number of words that an error lists.
const maxListedWords = 12

// Unknown returns the error for a text that is not one of the known words. cause describes the
// error, such as "is not a colour".
func Unknown(text, cause string, known ...string) error {
	want := Or(known...)
	if len(known) > maxListedWords {
		want = fmt.Sprintf("%s, … (%d)", strings.Join(known[:maxListedWords], ", "), len(known))
	}
	return &Error{Value: text, Cause: cause, Want: want, Nearest: Nearest(text, known...)}
}

// Meant returns a suggestion to append to an error, such as "; did you mean blue?", or the zero message if no
// word is similar.
func Meant(text string, words ...string) message.Message {
	if near := Nearest(text, words...); near != "" {
		return textDidYouMean.New("", near)
	}
	return message.Message{}
}

// Or joins words: a, b or c.
func Or(words ...string) string {
	if n := len(words); n > 1 {
		return strings.Join(words[:n-1], ", ") + " or " + words[n-1]
	}
	return strings.Join(words, "")
}

// Nearest returns the word that is most similar to text, or "" if none is similar. At most a
// third of the letters may differ.
func Nearest(text string, words ...string) string {
	typed, best, least := strings.ToLower(strings.TrimSpace(text)), "", -1
	length := utf8.RuneCountInString(typed)
	if length > maxQuotedLength {
		return ""
	}
	for _, w := range words {
		d := EditDistance(typed, strings.ToLower(w))
		if d <= max(1, length/3) && d < max(length, 2) && (least < 0 || d < least) {
			best, least = w, d
		}
	}
	return best
}

// EditDistance returns the edit distance of two words: the number of letters to insert, remove,
// replace, or swap with the next letter.
func EditDistance(from, to string) int {
	a, b := []rune(from), []rune(to)
	before, last, row := make([]int, len(b)+1), make([]int, len(b)+1), make([]int, len(b)+1)
	for j := range last {
		last[j] = j
	}
	for i := range a {
		row[0] = i + 1
		for j := range b {
			replace := last[j]
			if a[i] != b[j] {
				replace++
			}
			row[j+1] = min(replace, last[j+1]+1, row[j]+1)
			if i > 0 && j > 0 && a[i] == b[j-1] && a[i-1] == b[j] {
				row[j+1] = min(row[j+1], before[j-1]+1)
			}
		}
		before, last, row = last, row, before
	}
	return last[len(b)]
}
