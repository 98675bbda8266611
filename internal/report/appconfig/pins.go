package appconfig

import (
	"fmt"
	"slices"

	"go.yaml.in/yaml/v3"
)

// Pins is the document with the pins of one channel. It is separate from the channel's document,
// and the processes and commands of 0.10.0 expect that.
type Pins struct {
	Revision int64 `yaml:"revision"`
	// Releases lists the IDs of the releases in which the pins apply. They never apply to an idle
	// channel, whichever command has ended the release.
	Releases []string             `yaml:"releases,flow"`
	Colors   map[string]ColorPins `yaml:"colors,omitempty"`
	// Copies lists the copies that may exist, for backups and for their removal.
	Copies []Version `yaml:"copies,omitempty"`
}

// ColorPins has the pins of one colour.
type ColorPins struct {
	// Fence is the fence of the runner that has written the pins.
	Fence    int64     `yaml:"fence"`
	Versions []Version `yaml:"versions,omitempty"`
	// Restarts lists the services that get other code. Their running processes keep their content,
	// because their code may not understand the pinned one.
	Restarts []string `yaml:"restarts,flow,omitempty"`
}

// ParsePins parses the document. The text "" has no pins.
func ParsePins(text string) (Pins, error) {
	var p Pins
	if err := yaml.Unmarshal([]byte(text), &p); err != nil {
		return Pins{}, fmt.Errorf("invalid pins: %w", err)
	}
	return p, nil
}

// AppliesTo reports whether the pins apply in a running release.
func (p Pins) AppliesTo(release string) bool { return slices.Contains(p.Releases, release) }

// HashOf returns the pin of a document, or "" if it has none.
func (c ColorPins) HashOf(name Name) string {
	for _, v := range c.Versions {
		if v.Name == name {
			return v.Hash
		}
	}
	return ""
}
