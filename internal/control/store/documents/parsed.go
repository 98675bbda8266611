package documents

import "sync"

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
		c.byID.Store(id, parsed[T]{text, value})
	}
	return value, err
}
