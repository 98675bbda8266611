package sdk

import (
	"cmp"
	"slices"
)

// Messages describes the messaging of a process. It does not depend on a release. Consumer group
// migrations rely on it.
type Messages struct {
	// Epoch and Revision identify the history of consumer group migrations that the process
	// follows. Both are 0 if it follows none or has not read it yet.
	Epoch, Revision int64
	Consumers       []Consumer // by name
}

// Consumer is a message subscription of a process.
type Consumer struct {
	Group  string   // base group
	Topics []string // sorted
}

// Messenger is a [Part] that sends or consumes messages.
type Messenger interface {
	Part
	// Messages returns the part's contribution to [Messages]; the client merges the answers of
	// all parts. The rules for Behind also apply here. The part calls [Client.Recheck] when the
	// result changes.
	Messages() Messages
}

// messages merges the answers of all parts that are messengers.
func (c *Client) messages(parts []namedPart) (all Messages) {
	for _, p := range parts {
		m, ok := p.part.(Messenger)
		if !ok {
			continue
		}
		c.guard("part "+p.name, func() {
			said := m.Messages()
			all.Epoch, all.Revision = max(all.Epoch, said.Epoch), max(all.Revision, said.Revision)
			all.Consumers = append(all.Consumers, said.Consumers...)
		})
	}
	slices.SortFunc(all.Consumers, func(a, b Consumer) int { return cmp.Compare(a.Group, b.Group) })
	return all
}

func (m Messages) equal(o Messages) bool {
	return m.Epoch == o.Epoch && m.Revision == o.Revision && slices.EqualFunc(m.Consumers, o.Consumers, func(a, b Consumer) bool {
		return a.Group == b.Group && slices.Equal(a.Topics, b.Topics)
	})
}
