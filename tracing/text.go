package tracing

import (
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Key is the name of the text in every carrier: attachment, header, message property, job
// parameter, baggage member.
const Key = "bluegreen"

// TargetKey is the name of the header in which a caller with the SDK names what it
// calls: the method or the host. A process without the SDK may pass on all that it
// receives, but it calls something else. So the receiver can tell whether its caller has the SDK.
const TargetKey = "bluegreen-to"

// Limits of the text.
const (
	MaxText             = 1024 // bytes
	MaxChannels         = 32
	maxChannelNameBytes = 64 // bytes of a channel's name
	maxLaneNameBytes    = 32 // bytes of a lane's name
)

// Errors of a received text. A text with an error is ignored completely.
var (
	ErrSyntax  = message.DeclareError("carried.syntax", "tracing: the request's colour decisions are malformed")
	ErrTooLong = message.DeclareError("carried.too-long", "tracing: the request's colour decisions are too long")
	ErrOrder   = message.DeclareError("carried.order", "tracing: channels are duplicated or out of order")
	ErrColor   = message.DeclareError("carried.color", "tracing: unknown colour letter")
	ErrVersion = message.DeclareError("carried.version", "tracing: the request's colour decisions use a newer format")
	errDoubled = message.DeclareError("carried.doubled", "tracing: the request carries several different decisions") // reported by carriers, not by Parse
)

// Parse parses the text of a trail and appends its decisions to buf[:0]. It does not allocate if
// buf has enough capacity. The channel names in the decisions are substrings of text; the reason
// is [sdk.Carried]. hasSeed is false if the text contains no seed. If Parse returns an error, it
// returns no decisions.
//
// The grammar is strict, so that each trail has exactly one text:
//
//	text     = seed | [ seed "~" ] entry *( "~" entry )   at most MaxText bytes
//	seed     = [ "@" lane ] "#" number                    below 2^32
//	lane     = [a-z0-9] *31[a-z0-9._-]                    see LaneOf
//	entry    = channel ":" colour ":" number              at most MaxChannels
//	channel  = [a-z0-9] *63[a-z0-9._-]                    in strictly rising order
//	colour   = "b" | "g"
//	number   = decimal without leading zeros; that of an entry is positive
func Parse(text string, buf []sdk.Decision) (seed sdk.Seed, hasSeed bool, ds []sdk.Decision, err error) {
	ds = buf[:0]
	if len(text) > MaxText {
		return 0, false, ds, ErrTooLong
	}
	rest := text
	if rest != "" && rest[0] == '@' {
		lane := LaneOf(rest)
		if lane == "" {
			return 0, false, ds, ErrSyntax
		}
		rest = rest[1+len(lane):]
	}
	if rest != "" && rest[0] == '#' {
		n, i, ok := parseNumber(rest, 1, math.MaxUint32)
		if !ok {
			return 0, false, ds, ErrSyntax
		}
		seed, hasSeed = sdk.Seed(n), true
		if i == len(rest) {
			return seed, true, ds, nil
		}
		if rest[i] != '~' {
			return 0, false, ds, ErrSyntax
		}
		rest = rest[i+1:]
	} else if rest != "" && !isNameStart(rest[0]) {
		return 0, false, ds, ErrVersion
	}
	if ds, err = parseEntries(rest, ds); err != nil {
		return 0, false, buf[:0], err
	}
	return seed, hasSeed, ds, nil
}

// LaneOf returns the lane in a text that [Parse] accepts, or "". The result is a substring of
// text.
func LaneOf(text string) string {
	if text == "" || text[0] != '@' {
		return ""
	}
	end := strings.IndexByte(text, '#')
	if end < 2 || end > 1+maxLaneNameBytes || !isValidName(text[1:end]) {
		return ""
	}
	return text[1:end]
}

func isValidName(s string) bool {
	if s == "" || !isNameStart(s[0]) {
		return false
	}
	for i := 1; i < len(s); i++ {
		if !isNameByte(s[i]) {
			return false
		}
	}
	return true
}

func parseEntries(rest string, ds []sdk.Decision) ([]sdk.Decision, error) {
	last := ""
	for i := 0; ; i++ {
		begin := i
		name, color, err := parseChannelAndColor(rest, begin)
		if err != nil {
			return ds, err
		}
		revision, end, ok := parseNumber(rest, begin+len(name)+3, math.MaxInt64)
		switch {
		case !ok || revision == 0:
			return ds, ErrSyntax
		case name <= last:
			return ds, ErrOrder
		case len(ds) == MaxChannels:
			return ds, ErrTooLong
		}
		last = name
		ds = append(ds, sdk.Decision{Channel: name, Color: color, From: color, Reason: sdk.Carried, Revision: int64(revision)})
		if i = end; i == len(rest) {
			return ds, nil
		}
		if rest[i] != '~' {
			return ds, ErrSyntax
		}
	}
}

// parseChannelAndColor parses the channel and the colour of the entry at s[i:], up to the second colon.
func parseChannelAndColor(s string, i int) (name string, color sdk.Color, err error) {
	if i >= len(s) || !isNameStart(s[i]) {
		return "", 0, ErrSyntax
	}
	n := i + 1
	for n < len(s) && validNameBytes[s[n]] {
		n++
	}
	if n-i > maxChannelNameBytes || n+2 >= len(s) || s[n] != ':' || s[n+2] != ':' {
		return "", 0, ErrSyntax
	}
	switch c := s[n+1]; {
	case c == 'b':
		return s[i:n], sdk.Blue, nil
	case c == 'g':
		return s[i:n], sdk.Green, nil
	case c >= 'a' && c <= 'z':
		return "", 0, ErrColor
	}
	return "", 0, ErrSyntax
}

// parseNumber parses a decimal number at s[i:] and returns the position after it.
func parseNumber(s string, i int, limit uint64) (n uint64, end int, ok bool) {
	start := i
	for ; i < len(s) && s[i]-'0' <= 9; i++ {
		n = n*10 + uint64(s[i]-'0')
	}
	const most = 19 // a number with this many digits always fits into 64 bits
	return n, i, i > start && i-start <= most && n <= limit && (s[start] != '0' || i == start+1)
}

// validNameBytes contains true for each byte that is valid in a name.
var validNameBytes = func() (in [256]bool) {
	for c := range in {
		in[c] = isNameByte(byte(c))
	}
	return in
}()

func isNameStart(c byte) bool { return c >= 'a' && c <= 'z' || c >= '0' && c <= '9' }

func isNameByte(c byte) bool { return isNameStart(c) || c == '.' || c == '_' || c == '-' }

// Append appends the text for the lane (if there is one), the seed and the decisions to dst. The
// decisions may be in any order. Append omits decisions that the text cannot express: a neutral
// colour, an invalid name, no revision. If the text would exceed its limits, Append omits the
// last decisions in name order; the next processes decide them again.
func Append(dst []byte, lane string, seed sdk.Seed, ds []sdk.Decision) []byte {
	limit := len(dst) + MaxText
	if len(lane) <= maxLaneNameBytes && isValidName(lane) {
		dst = append(append(dst, '@'), lane...)
	}
	dst = strconv.AppendUint(append(dst, '#'), uint64(seed), 10)
	sorted := slices.IsSortedFunc(ds, compareByChannel)
	for i, channels := nextInNameOrder(ds, -1, sorted), 0; i >= 0 && channels < MaxChannels; i = nextInNameOrder(ds, i, sorted) {
		if !isEncodable(&ds[i]) {
			continue
		}
		before := len(dst)
		dst = appendEntry(dst, &ds[i])
		if len(dst) > limit {
			return dst[:before]
		}
		channels++
	}
	return dst
}

func appendEntry(dst []byte, d *sdk.Decision) []byte {
	dst = append(append(dst, '~'), d.Channel...)
	letter := byte('b')
	if d.Color == sdk.Green {
		letter = 'g'
	}
	dst = append(dst, ':', letter, ':')
	return strconv.AppendInt(dst, d.Revision, 10)
}

func compareByChannel(a, b sdk.Decision) int { return strings.Compare(a.Channel, b.Channel) }

// nextInNameOrder returns the index of the decision that follows ds[i] in name order, or -1 if there is
// none. For the first decision, i is -1.
func nextInNameOrder(ds []sdk.Decision, i int, sorted bool) int {
	best, from := -1, 0
	if sorted {
		from = i + 1
	}
	for j := from; j < len(ds); j++ {
		if i >= 0 && ds[j].Channel <= ds[i].Channel {
			continue
		}
		if best < 0 || ds[j].Channel < ds[best].Channel {
			best = j
		}
		if sorted {
			break
		}
	}
	return best
}

func isEncodable(d *sdk.Decision) bool {
	if d.Color != sdk.Blue && d.Color != sdk.Green || d.Revision <= 0 {
		return false
	}
	return len(d.Channel) <= maxChannelNameBytes && isValidName(d.Channel)
}

// errorReason returns the name of a Parse error for metrics and events.
func errorReason(err error) string {
	switch {
	case errors.Is(err, ErrTooLong):
		return "too_long"
	case errors.Is(err, ErrOrder):
		return "order"
	case errors.Is(err, ErrColor):
		return "color"
	case errors.Is(err, ErrVersion):
		return "version"
	case errors.Is(err, errDoubled):
		return "doubled"
	}
	return "syntax"
}
