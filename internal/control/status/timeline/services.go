package timeline

import (
	"fmt"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Services is the table of what a release does to each service.
type Services struct {
	// Rows has the changed services, and the unchanged ones with a note or a finding. Trouble comes first.
	Rows []Service `json:"rows,omitempty"`
	// Unchanged has the names of all other services, sorted.
	Unchanged []string `json:"unchanged,omitempty"`
	// IsGoingBack means that the services return from To to From. Displays then swap these columns.
	IsGoingBack bool `json:"-"`
	// Advice says how the release can continue without the services in trouble; zero if it cannot.
	Advice message.Message `json:"-"`
}

// Service is one row of [Services].
type Service struct {
	Name string `json:"name"`
	// From is the version before the release, and To the wanted one. Each is "" if it is unknown or there is none.
	From string `json:"from,omitempty"`
	To   string `json:"to,omitempty"`
	// IsChanged means that the release deploys, starts, stops or reconfigures the service.
	IsChanged bool `json:"changed"`
	// Calls counts the calls, messages and runs on the colour with the new code, and Failed those that have failed.
	Calls  int64 `json:"calls,omitempty"`
	Failed int64 `json:"failed,omitempty"`
	// Verdict is "" until the colours are compared, and [verdict.Untried] until a user or a tester reaches the new code.
	Verdict verdict.State `json:"verdict,omitempty"`
	// Untried has the operations of a changed service that no user or tester has tried on the new code. Failing has
	// those that have only failed there. Both are empty after an abort or a rollback.
	Untried Operations `json:"untried,omitzero"`
	Failing Operations `json:"failing,omitzero"`
	// Note says what the versions do not show.
	Note message.Message `json:"note,omitzero"`
	// IsInTrouble means that the service has a finding, or has kept a deployment from ending.
	IsInTrouble bool `json:"trouble,omitempty"`
}

// Operations lists methods, routes, topics and jobs of one service.
type Operations struct {
	Names []string `json:"names,omitempty"`
	// More is the number of further operations. A stored release has limited room for names.
	More int `json:"more,omitempty"`
}

// Count returns the number of operations.
func (o Operations) Count() int { return len(o.Names) + o.More }

// String returns the list as one line of text; "" if it is empty.
func (o Operations) String() string {
	switch names := strings.Join(o.Names, ", "); {
	case o.More == 0:
		return names
	case names == "":
		return fmt.Sprintf("%d of its operations", o.More)
	default:
		return fmt.Sprintf("%s and %d more", names, o.More)
	}
}
