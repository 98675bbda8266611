package documents

import (
	"sync"

	"go.yaml.in/yaml/v3"
)

// ParseCache remembers the last valid text of each document with its parsed value. Waits and gates read the same
// text several times a second, and parsing it would take most of their CPU time. The zero value is ready for
// concurrent use.
type ParseCache[T any] struct{ byID sync.Map }

type parsed[T any] struct {
	text  string
	value T
}

// Parse returns the result of parse for the text of a document. The caller must not change it.
func (c *ParseCache[T]) Parse(id, text string, parse func(text string) (T, error)) (T, error) {
	known, _ := c.byID.Load(id)
	if last, ok := known.(parsed[T]); ok && last.text == text {
		return last.value, nil
	}
	value, err := parse(text)
	if err == nil {
		c.Store(id, text, value)
	}
	return value, err
}

// Store adds a text that the caller has parsed. The caller must not change the value afterwards.
func (c *ParseCache[T]) Store(id, text string, value T) { c.byID.Store(id, parsed[T]{text, value}) }

// Unmarshal is like [yaml.Unmarshal], for a document whose readers change their results. It keeps the syntax tree of the
// last text of each kind, which is most of the work. Trees are large, so the channels share that one place.
func (c Client) Unmarshal(kind, text string, into any) error {
	tree, err := c.State.trees.Parse(kind, text, func(text string) (*yaml.Node, error) {
		tree := &yaml.Node{}
		return tree, yaml.Unmarshal([]byte(text), tree)
	})
	if err != nil {
		return err
	}
	return tree.Decode(into)
}
