package record

import (
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/message/secret"
)

// Limits of a stored reason, in bytes.
const (
	MaxReasonSize      = 500               // of its English text
	maxWholeReasonSize = 4 * MaxReasonSize // a longer reason loses its codes
)

// TruncateReason removes the secrets of a reason and shortens it to [MaxReasonSize] bytes, so that the record can store it.
func TruncateReason(why string) string {
	if why = secret.Hide(why); len(why) <= MaxReasonSize {
		return why
	}
	return strings.ToValidUTF8(why[:MaxReasonSize], "") + " …"
}

// storableReason is like [TruncateReason] for a message. A reason keeps its codes unless it has a secret, or is very long.
func storableReason(why message.Message) message.Message {
	why = why.Whole().Redact(secret.Hide)
	if len(why.String()) > maxWholeReasonSize {
		return why.Redact(TruncateReason)
	}
	return why.Abridge(TruncateReason(why.String()))
}

// Reason returns [State.Why] with its codes.
func (r *Record) Reason() message.Message {
	if r.reason.String() != r.State.Why { // the state has a new reason without codes, or none
		return message.Text(r.State.Why)
	}
	return r.reason
}

func (r *Record) setReason(why message.Message) { r.reason, r.State.Why = why, why.String() }
