// Package model has the values that the parts of the store exchange: documents, certificates,
// events and errors. Package store exports its types under the same names.
package model

import (
	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Doc is the current document of a channel in the backend.
type Doc struct {
	*sdk.Channel
	Text  string // as published
	Hash  string // hash of Text, as processes report it
	Index int64  // revision of an index that has the channel's revision; 0: there is none
}

// ToFleetDocument returns the part of the document that processes report when they follow it.
func ToFleetDocument(d Doc) fleet.Document {
	return fleet.Document{Channel: d.Channel, Hash: d.Hash, IndexRevision: d.Index}
}
