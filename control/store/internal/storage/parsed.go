package storage

import (
	"sync"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// parsedChannels remembers the last valid document of each channel. Waits and gates read the same
// text several times a second, and parsing it would take most of their CPU time.
type parsedChannels struct{ byName sync.Map }

type parsedChannel struct {
	text    string
	channel *sdk.Channel
}

// parse is like [sdk.ParseChannel]. The caller may change the result.
func (p *parsedChannels) parse(name, text string) (*sdk.Channel, error) {
	stored, _ := p.byName.Load(name)
	if last, ok := stored.(parsedChannel); ok && last.text == text {
		return last.channel.Clone(), nil
	}
	ch, err := sdk.ParseChannel(text)
	if err != nil {
		return nil, err
	}
	p.byName.Store(name, parsedChannel{text, ch})
	return ch.Clone(), nil
}
