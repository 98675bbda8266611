package tally

import (
	"encoding/json"
	"fmt"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// CallNode is a process that has served a call of a request, with the calls that it made for it. Each
// process adds itself to its reply, so that the first caller receives the whole tree.
type CallNode struct {
	Service string      `json:"s"`
	Color   sdk.Color   `json:"c"`
	Version string      `json:"v,omitempty"`
	PID     int         `json:"p"`
	Total   int         `json:"t,omitempty"` // price of the order in cents
	Calls   []*CallNode `json:"k,omitempty"`
}

// Encode returns the tree as one line of text.
func (n *CallNode) Encode() (string, error) {
	b, err := json.Marshal(n)
	if err != nil {
		return "", fmt.Errorf("failed to encode the reply: %w", err)
	}
	return string(b), nil
}

// Decode parses the result of Encode.
func Decode(text string) (*CallNode, error) {
	n := &CallNode{}
	if err := json.Unmarshal([]byte(text), n); err != nil {
		return nil, fmt.Errorf("failed to decode the reply: %w", err)
	}
	return n, nil
}

// Walk calls visit for the node and all nodes below it.
func (n *CallNode) Walk(visit func(*CallNode)) {
	visit(n)
	for _, c := range n.Calls {
		c.Walk(visit)
	}
}

// Channels contains the channel of each service of the shop. Services without a channel are
// missing.
type Channels map[string]string

// Colors returns the colours that have served the request, by channel.
func (c Channels) Colors(tree *CallNode) map[string]sdk.Live {
	seen := map[string]sdk.Live{}
	tree.Walk(func(n *CallNode) {
		if ch, ok := c[n.Service]; ok && n.Color != sdk.Neutral {
			seen[ch] |= sdk.LiveOf(n.Color)
		}
	})
	return seen
}

// HasBothColors reports whether both colours of a channel have served the request.
func HasBothColors(colors sdk.Live) bool { return colors.Has(sdk.Blue) && colors.Has(sdk.Green) }
