package store

import "github.com/bluegreen-go/bluegreen/control/store/internal/model"

// Event reports the progress of an operation. String returns one
// line of text for operators; the JSON form is for programs.
type Event = model.Event

// Claimed reports that the channel owns its services in the index.
type Claimed = model.Claimed

// Released reports that other channels may claim the channel's services again.
type Released = model.Released

// Published reports that a document was replaced.
type Published = model.Published

// Waiting reports that the blockers of a wait have changed.
type Waiting = model.Waiting

// Progress reports that a wait continues. See [WithProgress].
type Progress = model.Progress

// Passed reports that a wait is over.
type Passed = model.Passed

// Settling reports that the operation waits for a fixed time.
type Settling = model.Settling

// Restarted reports that a drain check or the quiet time begins again.
type Restarted = model.Restarted

// Certified reports that a colour has a certificate. It is drained unless a wait was forced.
type Certified = model.Certified

// Revoked is an alarm: work has started on a colour that was certified as drained.
type Revoked = model.Revoked

// Warned reports a problem that does not block the operation.
type Warned = model.Warned

// Compared reports how a colour that comes in differs from the other one.
type Compared = model.Compared
