package store

import "github.com/bluegreen-go/bluegreen/control/store/internal/model"

// Event reports the progress of an operation. String returns one
// line of text for operators; the JSON form is for programs.
//
// Methods:
//
//	fmt.Stringer
//
// See [github.com/bluegreen-go/bluegreen/control/store/internal/model.Event].
type Event = model.Event

// Claimed reports that the channel owns its services in the index.
//
// Fields: Channel, Services.
//
// Methods: String.
//
// See [github.com/bluegreen-go/bluegreen/control/store/internal/model.Claimed].
type Claimed = model.Claimed

// Released reports that other channels may claim the channel's services again.
//
// Fields: Channel, Services.
//
// Methods: String.
//
// See [github.com/bluegreen-go/bluegreen/control/store/internal/model.Released].
type Released = model.Released

// Published reports that a document was replaced.
//
// Fields: Channel, Revision, Step, State, Share, Stage, Drained.
//
// Methods: String.
//
// See [github.com/bluegreen-go/bluegreen/control/store/internal/model.Published].
type Published = model.Published

// Waiting reports that the blockers of a wait have changed.
//
// Fields: Channel, Revision, What, Holds.
//
// Methods: String.
//
// See [github.com/bluegreen-go/bluegreen/control/store/internal/model.Waiting].
type Waiting = model.Waiting

// Progress reports that a wait continues. See [WithProgress].
//
// Fields: Channel, What, After, Limit, Holds.
//
// Methods: String.
//
// See [github.com/bluegreen-go/bluegreen/control/store/internal/model.Progress].
type Progress = model.Progress

// Passed reports that a wait is over.
//
// Fields: Channel, Revision, What, Took, Processes, Forced.
//
// Methods: Message, String.
//
// See [github.com/bluegreen-go/bluegreen/control/store/internal/model.Passed].
type Passed = model.Passed

// Settling reports that the operation waits for a fixed time.
//
// Fields: Channel, What, For.
//
// Methods: Message, String.
//
// See [github.com/bluegreen-go/bluegreen/control/store/internal/model.Settling].
type Settling = model.Settling

// Restarted reports that a drain check or the quiet time begins again.
//
// Fields: Channel, What, Why.
//
// Methods: String.
//
// See [github.com/bluegreen-go/bluegreen/control/store/internal/model.Restarted].
type Restarted = model.Restarted

// Certified reports that a colour has a certificate. It is drained unless a wait was forced.
//
// Fields: Certificate.
//
// Methods: String.
//
// See [github.com/bluegreen-go/bluegreen/control/store/internal/model.Certified].
type Certified = model.Certified

// Revoked is an alarm: work has started on a colour that was certified as drained.
//
// Fields: Certificate.
//
// Methods: Message, String.
//
// See [github.com/bluegreen-go/bluegreen/control/store/internal/model.Revoked].
type Revoked = model.Revoked

// Warned reports a problem that does not block the operation.
//
// Fields: Channel, Text.
//
// Methods: Message, String.
//
// See [github.com/bluegreen-go/bluegreen/control/store/internal/model.Warned].
type Warned = model.Warned

// Compared reports how a colour that comes in differs from the other one.
//
// Fields: Channel, Color, Differences.
//
// Methods: String.
//
// See [github.com/bluegreen-go/bluegreen/control/store/internal/model.Compared].
type Compared = model.Compared
