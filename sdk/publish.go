package sdk

import "github.com/bluegreen-go/bluegreen/internal/message"

// ErrConflict is returned by a compare-and-swap publish if another writer has changed the
// document since it was read.
var ErrConflict = message.DeclareError("document.conflict", "another writer has changed the document")

// ErrPermanent is wrapped by errors of a source or publisher that a retry cannot fix: it is
// closed, it refuses the request, or it does not support it.
var ErrPermanent = message.DeclareError("document.permanent", "permanent error")

// DocumentHash returns the short fingerprint that a [ChannelReport] contains for the document
// that a process has read.
func DocumentHash(text string) string { return hashDocument(text) }
