package fleet

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/wait/barrier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// BlockerKind is the kind of a [Blocker].
type BlockerKind string

// Blockers of a wait until the processes have converged and have no work.
const (
	KindMissing BlockerKind = "missing" // has reported in this release, and disappeared without a goodbye or a successor
	KindShort   BlockerKind = "short"   // there are fewer processes than required
	KindBehind  BlockerKind = "behind"  // does not follow the revision yet
	KindBlind   BlockerKind = "blind"   // follows the revision, but does not see all required instances yet
	KindDiffers BlockerKind = "differs" // has another document with the same revision
	KindBusy    BlockerKind = "busy"    // has work of the colour in flight

	KindUnreadable BlockerKind = "unreadable" // the process reports could not be read
)

// Blocker is one reason why a wait is not over. Host, PID and Boot are empty if it is not about a
// single process.
type Blocker struct {
	Kind    BlockerKind     `json:"kind"`
	Service string          `json:"service,omitempty"`
	Color   sdk.Color       `json:"color,omitempty"`
	Host    string          `json:"host,omitempty"`
	PID     int             `json:"pid,omitempty"`
	Boot    string          `json:"boot,omitempty"`
	Detail  message.Message `json:"detail,omitzero"`
}

// NewBlocker returns a blocker about a process, or about a colour of a service.
func NewBlocker(id sdk.Identity, kind BlockerKind, details ...message.Message) Blocker {
	return Blocker{kind, id.Service, id.Color, id.Host, id.PID, id.Boot, message.Join(details...)}
}

// String returns the process, the kind and the details on one line.
func (b Blocker) String() string {
	subject := ""
	if b.Service != "" {
		subject = b.Service + "/" + b.Color.String()
	}
	if b.Boot != "" {
		subject += fmt.Sprintf(" %s:%d [%s]", b.Host, b.PID, b.Boot)
	}
	parts := []string{subject, string(b.Kind), b.Detail.String()}
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), " ")
}

// SortBlockers sorts the blockers in place by process and kind, and returns them.
func SortBlockers(blockers []Blocker) []Blocker {
	slices.SortFunc(blockers, func(a, b Blocker) int {
		return cmp.Or(cmp.Compare(a.Service, b.Service), cmp.Compare(a.Color, b.Color),
			cmp.Compare(a.Boot, b.Boot), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Detail.String(), b.Detail.String()))
	})
	return blockers
}

// maxBlockersInSummary keeps a summary on one readable line.
const maxBlockersInSummary = 4

// Summarize returns the first blockers and the number of the others on one line.
func Summarize(blockers []Blocker) string {
	return strings.Join(barrier.Describe(blockers, maxBlockersInSummary), "; ")
}
