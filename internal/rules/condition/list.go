package condition

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/twmb/murmur3"
	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Limits of a list.
const (
	MaxIDs       = 2_000_000
	MaxDocument  = 8 << 20  // bytes; Nacos accepts 10 MiB
	maxListBytes = 64 << 20 // bytes, uncompressed
	maxIDBytes   = 256      // bytes
)

// APIVersion is the version of the list documents that this package writes.
const APIVersion = "bluegreen/v1"

// Errors of lists.
var (
	errTooLarge = message.DeclareError("rules.list-too-large.v2", "list is too large")
	errList     = message.DeclareError("rules.list-invalid.v2", "invalid list")
)

// Header contains the metadata of a list.
type Header struct {
	APIVersion string    `yaml:"apiVersion" json:"apiVersion"`
	Name       string    `yaml:"list" json:"list"`
	Revision   int64     `yaml:"revision" json:"revision"`                  // increases by 1 with each publish
	Owner      string    `yaml:"owner" json:"owner"`                        // person or team that is responsible for the list
	Expires    time.Time `yaml:"expires,omitempty" json:"expires,omitzero"` // from this time on, the list counts as missing
	By         string    `yaml:"by,omitempty" json:"by,omitempty"`          // name of the last publisher
	IDs        int       `yaml:"ids" json:"ids"`                            // number of IDs
}

// List is a set of IDs, for example of users or tenants. It is immutable. A million IDs of ten
// characters take about 19 MB; see [List.Bytes].
type List struct {
	Header
	text      string   // the IDs, each followed by a line feed
	hashTable []uint32 // hash table: position of an ID in text, plus 1
}

var listNamePattern = regexp.MustCompile(`^[a-z0-9][a-z0-9._-]{0,63}$`)

func checkName(s string) error {
	if !listNamePattern.MatchString(s) {
		return textBadName.NewError(s, value.FlawOf(s, listNamePattern), value.RuleOf(listNamePattern))
	}
	return nil
}

// NewList parses IDs, one per line. It ignores empty lines, duplicates, and comments, which begin
// with # at the beginning of a line or after white space. An ID cannot contain a #. An error contains
// the line number.
func NewList(h Header, ids string) (*List, error) {
	if n := firstLineWithHashSignInID(ids); n > 0 {
		return nil, textListComment.NewError(errList, n)
	}
	return newList(h, ids)
}

// firstLineWithHashSignInID returns the number of the first line in which a # follows an ID without white space
// in between; 0: there is none.
func firstLineWithHashSignInID(ids string) (n int) {
	if !strings.Contains(ids, "#") {
		return 0
	}
	for line := range strings.Lines(ids) {
		n++
		before, _, found := strings.Cut(line, "#")
		if last, _ := utf8.DecodeLastRuneInString(before); found && before != "" && !unicode.IsSpace(last) {
			return n
		}
	}
	return 0
}

// newList is [NewList] for published documents. All versions cut an ID at its first #, so that all
// processes have the same list.
func newList(h Header, ids string) (*List, error) {
	if err := checkName(h.Name); err != nil {
		return nil, message.Because.NewError(errList, err)
	}
	if len(ids) > maxListBytes {
		return nil, textSizeAndLimit.NewError(errTooLarge, len(ids), maxListBytes)
	}
	size := 16
	for size < 2*strings.Count(ids, "\n") && size < 2*MaxIDs {
		size *= 2
	}
	l := &List{Header: h, hashTable: make([]uint32, size)}
	l.IDs = 0
	var text strings.Builder
	text.Grow(len(ids) + 1)
	n := 0
	for line := range strings.Lines(ids) {
		n++
		line, _, _ = strings.Cut(line, "#")
		line = strings.TrimSpace(line)
		if line == "" {
			continue
		}
		if len(line) > maxIDBytes {
			return nil, textListLongID.NewError(errList, n, len(line), maxIDBytes)
		}
		at := l.find(text.String(), line)
		if l.hashTable[at] != 0 {
			continue
		}
		if l.IDs == MaxIDs {
			return nil, textListManyIDs.NewError(errTooLarge, n, MaxIDs)
		}
		l.hashTable[at] = uint32(text.Len()) + 1
		l.IDs++
		text.WriteString(line)
		text.WriteByte('\n')
	}
	l.text = text.String()
	return l, nil
}

// find returns the index of an ID in the table, or the free index where it belongs.
func (l *List) find(text, id string) uint32 {
	mask := uint32(len(l.hashTable) - 1)
	for i := murmur3.StringSum32(id) & mask; ; i = (i + 1) & mask {
		at := l.hashTable[i]
		if at == 0 {
			return i
		}
		if at--; len(text)-int(at) > len(id) && text[int(at)+len(id)] == '\n' && text[at:int(at)+len(id)] == id {
			return i
		}
	}
}

// Has reports whether the list contains the ID. It is exact and does not allocate.
func (l *List) Has(id string) bool { return id != "" && l.hashTable[l.find(l.text, id)] != 0 }

// Equal reports whether two lists have the same metadata and the same IDs in the same order.
func (l *List) Equal(other *List) bool {
	a, b := l.Header, other.Header
	sameEnd := a.Expires.Equal(b.Expires)
	a.Expires, b.Expires = time.Time{}, time.Time{}
	return sameEnd && a == b && l.text == other.text
}

// Bytes returns the memory size of the list.
func (l *List) Bytes() int { return len(l.text) + 4*len(l.hashTable) }

// Each calls f for every ID until f returns false.
func (l *List) Each(f func(id string) bool) {
	for line := range strings.Lines(l.text) {
		if !f(line[:len(line)-1]) {
			return
		}
	}
}

// headerSeparator separates the header from the IDs.
const headerSeparator = "---\n"

// Document returns the list as a document for publishing: the header as YAML, followed by the
// compressed IDs. The error wraps [errTooLarge] if the document is longer than [MaxDocument].
func (l *List) Document() (string, error) {
	h := l.Header
	h.APIVersion = APIVersion
	head, err := yaml.Marshal(h)
	if err != nil {
		return "", err
	}
	var b bytes.Buffer
	b.Write(head)
	b.WriteString(headerSeparator)
	text := base64.NewEncoder(base64.StdEncoding, &b)
	pack := gzip.NewWriter(text)
	_, err = io.WriteString(pack, l.text)
	if err = errors.Join(err, pack.Close(), text.Close()); err != nil {
		return "", err
	}
	if b.Len() > MaxDocument {
		return "", textListCompressed.NewError(errTooLarge, l.IDs, b.Len(), MaxDocument)
	}
	return b.String(), nil
}

// ParseList parses the document of a list.
func ParseList(doc string) (_ *List, err error) {
	defer func() {
		if p := recover(); p != nil { // unusual input can make the YAML reader panic
			err = fmt.Errorf("%w: %v", errList, p)
		}
	}()
	if len(doc) > MaxDocument {
		return nil, textSizeAndLimit.NewError(errTooLarge, len(doc), MaxDocument)
	}
	head, packed, ok := strings.Cut(doc, "\n"+headerSeparator)
	if !ok || len(head) > 4<<10 {
		return nil, textListSeparator.NewError(errList)
	}
	var h Header
	if err := yaml.Unmarshal([]byte(head), &h); err != nil {
		return nil, message.Because.NewError(errList, err)
	}
	if h.APIVersion != APIVersion || h.Revision <= 0 {
		return nil, textListHeader.NewError(errList, h.APIVersion, h.Revision, APIVersion)
	}
	unpack, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(packed)))
	if err != nil {
		return nil, message.Because.NewError(errList, err)
	}
	var ids strings.Builder
	if _, err := io.Copy(&ids, io.LimitReader(unpack, maxListBytes+1)); err != nil {
		return nil, message.Because.NewError(errList, err)
	}
	return newList(h, ids.String())
}
