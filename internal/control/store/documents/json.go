package documents

import (
	"fmt"
	"unicode/utf16"
	"unicode/utf8"
)

// EscapeJSON returns equivalent JSON without characters of four bytes, such as emoji. The MySQL schema of
// Nacos cannot store them. sdk.Render escapes them in YAML.
func EscapeJSON(text []byte) []byte {
	escaped := make([]byte, 0, len(text))
	for _, r := range string(text) {
		if high, low := utf16.EncodeRune(r); high != utf8.RuneError {
			escaped = fmt.Appendf(escaped, `\u%x\u%x`, high, low)
		} else {
			escaped = utf8.AppendRune(escaped, r)
		}
	}
	return escaped
}
