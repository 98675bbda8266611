package reference

import (
	"cmp"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Timeline contains the shares of the known revisions of a channel, oldest first. It may have gaps.
type Timeline []revision

type revision struct {
	number int64
	at     time.Time
	share  sdk.PerColor[int]
}

// propagationTime is how long processes usually take to follow a new share.
const propagationTime = time.Second

func (t Timeline) find(number int64) (index int, exists bool) {
	return slices.BinarySearchFunc(t, number, func(r revision, n int64) int { return cmp.Compare(r.number, n) })
}

// Has reports whether the timeline has a revision.
func (t Timeline) Has(number int64) bool {
	_, exists := t.find(number)
	return exists
}

// With returns a copy of the timeline with the share of a document.
func (t Timeline) With(ch *sdk.Channel) Timeline {
	i, exists := t.find(ch.Revision)
	later := t[i:]
	if exists {
		later = later[1:]
	}
	return slices.Concat(t[:i], Timeline{{ch.Revision, ch.Publish.At, ch.Share}}, later)
}

// kindBetween returns [Concurrent] if the old code had a share all the time, and [Past] if it never had one.
// It returns [Mixed] if both occurred, or if a revision of that time is unknown.
func (t Timeline) kindBetween(old sdk.Color, from, to time.Time) Kind {
	kind := None
	for i, r := range slices.Backward(t) {
		if !r.at.Before(to) {
			continue
		}
		if i+1 < len(t) && t[i+1].number != r.number+1 {
			return Mixed
		}
		then := Concurrent
		if r.share.Of(old) == 0 {
			then = Past
		}
		if kind = cmp.Or(kind, then); kind != then {
			return Mixed
		}
		if !r.at.Add(propagationTime).After(from) {
			return kind
		}
	}
	return Mixed
}
