package transition

import (
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Gray is the part of a channel's document that decides the colour of a request: the key and the
// gray rules. Operators write it in a separate file, see [ParseGray].
type Gray struct {
	Key        string          `yaml:"key,omitempty" json:"key,omitempty"`
	Salt       string          `yaml:"salt,omitempty" json:"salt,omitempty"`
	Attributes []string        `yaml:"attributes,flow,omitempty" json:"attributes,omitempty"`
	Entry      []sdk.EntryRule `yaml:"entry,omitempty" json:"entry,omitempty"`
	Rings      []sdk.Ring      `yaml:"rings,omitempty" json:"rings,omitempty"`
}

// ExtractGrayRules returns the gray rules of a channel's document.
func ExtractGrayRules(ch *sdk.Channel) Gray {
	ch = ch.Clone()
	return Gray{ch.Key, ch.Salt, ch.Attributes, ch.Entry, ch.Rings}
}

// Validate returns all errors in the rules. It also rejects rules that are valid but cannot be
// intended (see [sdk.Channel.Review]). Each error is an [sdk.FieldError].
func (g Gray) Validate() error {
	ch := &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "gray", Revision: 1, State: sdk.Active, Services: []string{"gray"},
		Share: sdk.Both(1), Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
	}
	SetGray(ch, g)
	if err := ch.Validate(); err != nil {
		return err
	}
	return ch.Review(time.Now())
}

// ParseGray parses a file with gray rules, as strictly as a channel's document before a publish.
// Errors contain the line and the field.
func ParseGray(text string) (Gray, error) {
	var g Gray
	err := sdk.ReadStrict(text, &g)
	return g, err
}

// SetGray replaces the gray rules of a document in place.
func SetGray(ch *sdk.Channel, g Gray) {
	ch.Key, ch.Salt, ch.Attributes, ch.Entry, ch.Rings = g.Key, g.Salt, g.Attributes, g.Entry, g.Rings
	ch.Requires = ch.Needs()
}
