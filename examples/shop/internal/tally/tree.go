package tally

import (
	"encoding/json"
	"fmt"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Node is a process that has served a call of a request, with the calls that it made for it. Each
// process adds itself to its reply, so that the first caller receives the whole tree.
type Node struct {
	Service string    `json:"s"`
	Color   sdk.Color `json:"c"`
	Version string    `json:"v,omitempty"`
	PID     int       `json:"p"`
	Total   int       `json:"t,omitempty"` // price of the order in cents
	Calls   []*Node   `json:"k,omitempty"`
}

// Encode returns the tree as one line of text.
func (n *Node) Encode() (string, error) {
	b, err := json.Marshal(n)
	if err != nil {
		return "", fmt.Errorf("encode a reply: %w", err)
	}
	return string(b), nil
}

// Decode parses the result of Encode.
func Decode(text string) (*Node, error) {
	n := &Node{}
	if err := json.Unmarshal([]byte(text), n); err != nil {
		return nil, fmt.Errorf("decode a reply: %w", err)
	}
	return n, nil
}

// Walk calls visit for the node and all nodes below it.
func (n *Node) Walk(visit func(*Node)) {
	visit(n)
	for _, c := range n.Calls {
		c.Walk(visit)
	}
}

// Channels contains the channel of each service of the shop. Services without a channel are
// missing.
type Channels map[string]string

// Colors returns the colours that have served the request, by channel.
func (c Channels) Colors(tree *Node) map[string]sdk.Live {
	seen := map[string]sdk.Live{}
	tree.Walk(func(n *Node) {
		if ch, ok := c[n.Service]; ok && n.Color != sdk.Neutral {
			seen[ch] |= sdk.LiveOf(n.Color)
		}
	})
	return seen
}

// Crossed reports whether both colours of a channel have served the request.
func Crossed(colors sdk.Live) bool { return colors.Has(sdk.Blue) && colors.Has(sdk.Green) }
