package outcome

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"math/bits"
	"strings"
	"time"
	"unicode"
)

// The text of a history is base64 without padding. The bytes are unsigned varints:
//
//	history   = version until pace opened-blue opened-green *stream
//	stream    = kind colour length name count *interval
//	interval  = gap head ended [failed] [first count *duration]
//
// until and pace are milliseconds. gap is the number of slots since the end of the previous
// interval, or since 1970. head is 4 times the binary logarithm of the length, plus 1 if failed
// follows, plus 2 if a histogram follows. A reader skips streams of kinds that it does not know.
const formatVersion = 1

// An empty stream of one of these kinds sets a flag of the history. Earlier readers skip it. The colours of
// scopeFlag and deliveryFlag are the two digits of [History.LaterScopes], with the base colorCount.
const (
	deliveryFlag Kind = 124
	scopeFlag    Kind = 125 // left out if its digit is 0
	cutFlag      Kind = 126
	briefFlag    Kind = 127
)

const (
	hasFailed = 1 << iota
	hasLatencies
	flagBits = iota
)

// maxNameBytes limits the bytes of an operation's name.
const maxNameBytes = 80

// Text returns the history in the form of the agent report.
func (h History) Text() string {
	var b writer
	put := b.putNumbers
	put(formatVersion, h.CompleteUntil.UnixMilli(), h.MaxReportInterval.Milliseconds(), int64(h.ReopenedSlot[1]), int64(h.ReopenedSlot[2]))
	if h.IsCut {
		put(int64(cutFlag), 0, 0, 0)
	}
	if h.IsBrief {
		put(int64(briefFlag), 0, 0, 0)
	}
	if h.CountsDelivery {
		if high := h.LaterScopes / colorCount; high > 0 {
			put(int64(scopeFlag), int64(high), 0, 0)
		}
		put(int64(deliveryFlag), int64(h.LaterScopes%colorCount), 0, 0)
	}
	for _, s := range h.Streams {
		name := s.Name[:min(len(s.Name), maxNameBytes)]
		put(int64(s.Kind), int64(s.Color), int64(len(name)))
		b = append(b, name...)
		put(int64(len(s.Intervals)))
		end := Slot(0)
		for _, in := range s.Intervals {
			head := int64(bits.TrailingZeros64(uint64(in.To-in.From))) << flagBits
			if in.Failed > 0 {
				head |= hasFailed
			}
			if len(in.Latencies.Counts) > 0 {
				head |= hasLatencies
			}
			put(int64(in.From-end), head, in.Ended)
			if head&hasFailed != 0 {
				put(in.Failed)
			}
			if head&hasLatencies != 0 {
				put(int64(in.Latencies.FirstBin), int64(len(in.Latencies.Counts)))
				put(in.Latencies.Counts...)
			}
			end = in.To
		}
	}
	return base64.RawStdEncoding.EncodeToString(b)
}

// errMalformed is wrapped by the errors of [Parse].
var errMalformed = errors.New("malformed request statistics")

// Upper limits of the numbers in a text. They keep sums far from an overflow.
const (
	maxSlot                 = 1 << 36
	maxLog2IntervalLength   = 30
	maxCount                = 1 << 40
	maxMillis               = 1 << 48
	maxReportIntervalMillis = int64(24 * time.Hour / time.Millisecond)
)

// Parse reads the result of [History.Text].
func Parse(text string) (History, error) {
	data, err := base64.RawStdEncoding.DecodeString(text)
	if err != nil {
		return History{}, fmt.Errorf("%w: %w", errMalformed, err)
	}
	r := &reader{data: data}
	if v := r.readNumber(maxCount); v != formatVersion {
		return History{}, fmt.Errorf("%w: unsupported format version %d, want %d", errMalformed, v, formatVersion)
	}
	h := History{CompleteUntil: time.UnixMilli(r.readNumber(maxMillis)), MaxReportInterval: time.Duration(r.readNumber(maxReportIntervalMillis)) * time.Millisecond}
	h.ReopenedSlot[1], h.ReopenedSlot[2] = Slot(r.readNumber(maxSlot)), Slot(r.readNumber(maxSlot))
	var highDigit, lowDigit Color
	for len(r.data) > 0 {
		switch s := r.readStream(); {
		case s.Kind < kindCount:
			h.Streams = append(h.Streams, s)
		case s.Kind == deliveryFlag:
			h.CountsDelivery, lowDigit = true, s.Color
		case s.Kind == scopeFlag:
			highDigit = s.Color
		case s.Kind == cutFlag:
			h.IsCut = true
		case s.Kind == briefFlag:
			h.IsBrief = true
		}
	}
	if r.hasError {
		return History{}, fmt.Errorf("%w: a number is missing or out of range", errMalformed)
	}
	h.LaterScopes = Scope(highDigit*colorCount + lowDigit)
	return h, nil
}

// reader reads a text. After an error, it has no data and returns zeros.
type reader struct {
	data     []byte
	hasError bool
}

func (r *reader) readNumber(most int64) int64 {
	n, size := binary.Uvarint(r.data)
	if size <= 0 || n > uint64(most) {
		r.data, r.hasError = nil, true
		return 0
	}
	r.data = r.data[size:]
	return int64(n)
}

// readCount reads the number of the following items, which have at least one byte each.
func (r *reader) readCount(most int) int {
	return int(r.readNumber(int64(min(most, max(0, len(r.data)-1)))))
}

func (r *reader) readStream() (s Stream) {
	s.Kind, s.Color = Kind(r.readNumber(255)), Color(r.readNumber(colorCount-1))
	s.Name = makePrintable(r.readName(maxNameBytes))
	s.Intervals = make([]Interval, r.readCount(len(r.data)/3))
	end := Slot(0)
	for i := range s.Intervals {
		in := &s.Intervals[i]
		in.From = end + Slot(r.readNumber(maxSlot))
		head := r.readNumber(maxLog2IntervalLength<<flagBits | hasFailed | hasLatencies)
		in.To, in.Ended = in.From+1<<(head>>flagBits), r.readNumber(maxCount)
		if head&hasFailed != 0 {
			in.Failed = r.readNumber(in.Ended)
		}
		if head&hasLatencies != 0 {
			in.Latencies.FirstBin = int(r.readNumber(BinCount - 1))
			in.Latencies.Counts = make([]int64, r.readCount(BinCount-in.Latencies.FirstBin))
			for bin := range in.Latencies.Counts {
				in.Latencies.Counts[bin] = r.readNumber(maxCount)
			}
		}
		end = in.To
	}
	return s
}

// makePrintable replaces invalid bytes and control characters, because names appear in terminals.
func makePrintable(name string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return '?'
		}
		return r
	}, strings.ToValidUTF8(name, "?"))
}
