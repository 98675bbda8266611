package value

import (
	"strings"
	"unicode"
)

// List splits a list at commas and line feeds. It removes white space around the items, and empty
// items. Commas of Chinese keyboards also separate items. Inside of double quotes, no character
// separates; two double quotes stand for one.
func List(text string) []string {
	return Split(text, ",，、\n\r")
}

// Names works like [List] for items without spaces, such as names of services: spaces and
// semicolons also separate them.
func Names(text string) []string {
	return splitOutsideQuotes(text, func(r rune) bool { return strings.ContainsRune(",，、;；", r) || unicode.IsSpace(r) })
}

// Split works like [List] with other separators. Each character in separators is one.
func Split(text, separators string) []string {
	return splitOutsideQuotes(text, func(r rune) bool { return strings.ContainsRune(separators, r) })
}

func splitOutsideQuotes(text string, separates func(rune) bool) []string {
	items := []string{}
	var item strings.Builder
	quoted, was := false, false // quoted: inside quotes; was: the item had quotes
	end := func() {
		one := item.String()
		if !was {
			one = strings.TrimSpace(one)
		}
		if one != "" || was {
			items = append(items, one)
		}
		item.Reset()
		was = false
	}
	runes := []rune(strings.TrimPrefix(text, "\ufeff"))
	for i := 0; i < len(runes); i++ {
		r := runes[i]
		switch {
		case quoted && r == '"' && i+1 < len(runes) && runes[i+1] == '"':
			item.WriteRune(r)
			i++
		case quoted && r == '"':
			quoted = false
		case quoted:
			item.WriteRune(r)
		case r == '"' && strings.TrimSpace(item.String()) == "" && !was:
			item.Reset()
			quoted, was = true, true
		case separates(r):
			end()
		case was && unicode.IsSpace(r): // space after the closing quote
		default:
			item.WriteRune(r)
		}
	}
	end()
	return items
}
