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

// ParseRecord returns the syntax tree of a release's record, which is most of the work of reading it. The caller must not
// change the tree. Trees are large, so the client keeps only the last one, of any channel.
func (c Client) ParseRecord(text string) (*yaml.Node, error) {
	return c.State.trees.Parse("", text, func(text string) (*yaml.Node, error) {
		tree := &yaml.Node{}
		return tree, yaml.Unmarshal([]byte(text), tree)
	})
}
