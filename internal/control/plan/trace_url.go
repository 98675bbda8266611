package plan

import (
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message/secret"
)

const (
	traceIDPlaceholder = "{traceId}"
	// maxTraceURLBytes leaves room for one link in a chat message.
	maxTraceURLBytes = 600
)

// TraceLink returns the address of a trace in the team's viewer; "" without [Plan.TraceURL].
func (p *Plan) TraceLink(traceID string) string {
	return strings.ReplaceAll(p.TraceURL, traceIDPlaceholder, traceID)
}

// validateTraceURL omits the value from its errors, because it may contain a secret.
func (p *Plan) validateTraceURL(v *validationErrors) {
	if p.TraceURL == "" {
		return
	}
	const field = "traceURL"
	link := p.TraceLink(strings.Repeat("0", 32))
	needsEncoding := func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune("\"<>[]\\`|@", r) }
	if secret.Hide(link) != link {
		v.require(false, field, textCredentialsInURL)
		return
	}
	v.require(isReceiverURL(link) && link != p.TraceURL, field, textBadTraceURL, traceIDPlaceholder, traceIDPlaceholder)
	v.require(!strings.ContainsFunc(link, needsEncoding), field, textUnencodedURL)
	v.require(len(link) <= maxTraceURLBytes, field, textLinkTooLong, len(link), maxTraceURLBytes)
}
