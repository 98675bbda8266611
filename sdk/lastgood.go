package sdk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"gopkg.in/yaml.v3"

	"github.com/bluegreen-go/bluegreen/internal/atomicfile"
)

// lastGoodPath is the content of the last-good file: the documents as read from the source.
type lastGoodRules struct {
	Index string `yaml:"index"`
	// Source names the source of the documents; "" in the files of earlier versions.
	Source    string            `yaml:"source,omitempty"`
	Documents map[string]string `yaml:"documents,omitempty"` // of adapters, by data ID
	Channels  map[string]string `yaml:"channels"`            // last, so that a truncated file lacks it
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
	b, err := yaml.Marshal(f)
	if err != nil {
		return err
	}
	return atomicfile.Write(path, b)
}
