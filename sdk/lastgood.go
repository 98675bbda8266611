package sdk

import (
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/system/atomicfile"
)

// lastGoodPath is the content of the last-good file: the documents as read from the source.
type lastGoodRules struct {
	Index string `yaml:"index"`
	// Source names the source of the documents; "" in the files of earlier versions.
	Source    string            `yaml:"source,omitempty"`
	Documents map[string]string `yaml:"documents,omitempty"` // of adapters, by data ID
	Channels  map[string]string `yaml:"channels"`

	encoded []byte // memory for the next write
}

// readLastGood returns nil without an error if the file does not exist.
func readLastGood(path string) (_ *lastGoodRules, err error) {
	defer recoverYAML(&err)
	if path == "" {
		return nil, nil
	}
	b, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	f := &lastGoodRules{}
	if err := yaml.Unmarshal(b, f); err != nil {
		return nil, fmt.Errorf("last-good file %s: %w", path, err)
	}
	if f.Channels == nil { // write always sets it: the file is truncated or not ours
		return nil, fmt.Errorf("last-good file %s: %w", path, ErrEmptyDocument)
	}
	return f, nil
}

// write replaces the file atomically: a reader sees the old or the new content.
func (f *lastGoodRules) write(path string) error {
	if path == "" {
		return nil
	}
	f.encoded = f.appendYAML(f.encoded[:0])
	return atomicfile.Write(path, f.encoded)
}

// appendYAML encodes the file. The library's encoder would allocate many times the size of all documents, at
// each change of any of them. A truncated file lacks the closing brace, so it is invalid.
func (f *lastGoodRules) appendYAML(b []byte) []byte {
	b = appendScalar(append(b, "{index: "...), f.Index)
	b = appendScalar(append(b, ",\nsource: "...), f.Source)
	if len(f.Documents) > 0 {
		b = appendTexts(append(b, ",\ndocuments: "...), f.Documents)
	}
	return append(appendTexts(append(b, ",\nchannels: "...), f.Channels), "}\n"...)
}

func appendTexts(b []byte, texts map[string]string) []byte {
	b = append(b, "{\n"...)
	for name, text := range texts {
		b = appendScalar(append(b, "  "...), name)
		b = append(appendScalar(append(b, ": "...), text), ",\n"...)
	}
	return append(b, '}')
}

func appendScalar(b []byte, text string) []byte {
	if !utf8.ValidString(text) {
		return strconv.AppendQuote(append(b, "!!binary "...), base64.StdEncoding.EncodeToString([]byte(text)))
	}
	b = slices.Grow(b, len(text))       // AppendQuote would grow b only by what it needs
	return strconv.AppendQuote(b, text) // YAML knows all escapes of Go
}
