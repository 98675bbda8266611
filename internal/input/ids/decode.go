package ids

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

const saveAsUTF8Advice = "save the file as UTF-8; in Excel, choose Save As and CSV UTF-8"

var errNotAList = errors.New("the file is neither an xlsx workbook nor text in UTF-8, UTF-16 or GBK: " + saveAsUTF8Advice)

// Decode returns the text of a list. In addition to what package text reads, a list may be in GBK, as Chinese Excel saves
// CSV. Its lines may end in a carriage return alone, as Excel for Mac has saved them.
func Decode(raw []byte) (content string, isGBK bool, err error) {
	decoded, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), raw)
	if isGBK = !utf8.Valid(decoded); isGBK {
		decoded, err = simplifiedchinese.GB18030.NewDecoder().Bytes(raw)
	}
	content = string(decoded)
	if err != nil || strings.Contains(content, "\x00") || isGBK && strings.ContainsRune(content, utf8.RuneError) {
		return "", false, errNotAList
	}
	if !strings.Contains(content, "\n") {
		content = strings.ReplaceAll(content, "\r", "\n")
	}
	return content, isGBK, nil
}

// checkASCII returns an error for an ID that depends on the encoding. Text in many other encodings is also valid GBK.
func checkASCII(ids []string) error {
	for _, id := range ids {
		if containsNonASCII(id) {
			return fmt.Errorf("the file is not UTF-8, so the id %s may be misread: %s", truncateAndQuote(id), saveAsUTF8Advice)
		}
	}
	return nil
}
