package mq

import (
	"strconv"
	"strings"

	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// KeyEpoch is the message property for the newest epoch that the producer knew when it sent the
// message. The decisions are in the property [tracing.Key].
const KeyEpoch = "bg_e"

// Stamp contains the properties that a producer adds to a message. The zero Stamp stands for a
// producer without the SDK; its messages belong to the base groups.
type Stamp struct {
	Epoch int64  // newest epoch that the producer knew; 0 if none
	Mark  string // mark of Epoch
	Text  string // decisions of the request, see [tracing.Parse]
}

// ReadStamp parses the two properties of a message. If the epoch is invalid, ok is false and the
// stamp has no epoch, so every reader assigns the message to the base group.
func ReadStamp(epoch, text string) (s Stamp, ok bool) {
	s.Text = text
	if epoch == "" {
		return s, true
	}
	number, mark, _ := strings.Cut(epoch, ".")
	n, err := strconv.ParseInt(number, 10, 64)
	if err != nil || n < 1 || !isValidEpochMark(mark) || number[0] == '+' || number[0] == '0' {
		return s, false
	}
	s.Epoch, s.Mark = n, mark
	return s, true
}

// Stamp returns the stamp for a message that is sent with this history. text contains the decisions
// of the request.
func (h *History) Stamp(text string) Stamp {
	s := Stamp{Epoch: h.Epoch, Text: text}
	if h.Epoch > 0 {
		s.Mark = h.markOf(h.Epoch)
	}
	return s
}

// Property returns the value of [KeyEpoch], which is "" at epoch 0.
func (s Stamp) Property() string {
	if s.Epoch == 0 {
		return ""
	}
	return strconv.FormatInt(s.Epoch, 10) + "." + s.Mark
}

// Ownership is the result of [Owner].
type Ownership struct {
	Color sdk.Color // of the group that owns the message; [sdk.Neutral] for the base group and for a lane's group
	Lane  string    // lane whose group owns the message; "" if no lane's group does

	// Ahead means that the producer knew a newer history than this one, so the owner is not known
	// yet. Defer the message and read the history again. If a history that was read after the broker
	// stored the message still does not contain the epoch, the epoch was never published: the stamp
	// is forged, or the history was reset. The base group then owns the message. This result is
	// final, because a later epoch with the same number has another mark.
	Ahead bool

	// Foreign means that the epoch of the stamp belongs to another timeline than this history: the
	// stamp is forged, or the message was sent before the history was reset. The base group owns
	// the message.
	Foreign bool
}

// Owner returns the group of the subscription that owns a message. It does not allocate.
func Owner(h *History, sub Subscription, m Stamp) Ownership {
	switch {
	case m.Epoch <= 0:
		return Ownership{}
	case m.Epoch > h.Epoch:
		return Ownership{Ahead: true}
	case h.contradicts(m.Epoch, m.Mark):
		return Ownership{Foreign: true}
	}
	if lane := tracing.LaneOf(m.Text); lane != "" {
		if s := h.rangeForEpoch(subscriptionLaneKey{sub, lane}, m.Epoch); s != nil {
			return Ownership{Lane: s.groupLane()}
		}
	}
	if s := h.rangeForEpoch(subscriptionLaneKey{Subscription: sub}, m.Epoch); s != nil {
		return Ownership{Color: Decision(m.Text, s.channel)}
	}
	return Ownership{}
}

// rangeForEpoch returns the range that contains the epoch, or nil.
func (h *History) rangeForEpoch(w subscriptionLaneKey, epoch int64) *epochRange {
	spans := h.epochRanges[w]
	for i := len(spans) - 1; i >= 0; i-- { // most messages are new
		if s := &spans[i]; s.from <= epoch && (s.to == 0 || epoch < s.to) {
			return s
		}
	}
	return nil
}

// Decision returns the colour that the text contains for a channel, or [sdk.Neutral] if it contains
// none. For a text that [tracing.Parse] accepts, the result is the same as there. For any other
// text, such as a truncated one or one of a later version, it is the first entry for the channel,
// regardless of the rest of the text. Brokers must be able to find the same owner, and they can
// only search for a string.
func Decision(text, channel string) sdk.Color {
	for rest := text; channel != ""; {
		i := strings.Index(rest, channel)
		if i < 0 {
			return sdk.Neutral
		}
		at := len(text) - len(rest) + i
		rest = text[at+1:]
		if end := at + len(channel); (at == 0 || text[at-1] == '~') && len(text) >= end+3 {
			switch text[end : end+3] {
			case ":b:":
				return sdk.Blue
			case ":g:":
				return sdk.Green
			}
		}
	}
	return sdk.Neutral
}

// GroupOf returns the name of the subscription's group for a colour. For [sdk.Neutral] this is the
// base group itself.
func GroupOf(base string, c sdk.Color) string {
	if c == sdk.Neutral {
		return base
	}
	return base + "__" + c.String()
}
