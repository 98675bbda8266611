package timeline

import (
	"github.com/bluegreen-go/bluegreen/control/gate"
	"github.com/bluegreen-go/bluegreen/control/internal/message"
)

// Services is the table of what a release does to each service.
type Services struct {
	// Rows has the changed services, and the unchanged ones with a note or a finding. Trouble comes first.
	Rows []Service `json:"rows,omitempty"`
	// Unchanged has the names of all other services, sorted.
	Unchanged []string `json:"unchanged,omitempty"`
	// Advice says how the release can continue without the services in trouble; zero if it cannot.
	Advice message.Message `json:"-"`
}

// Service is one row of [Services].
type Service struct {
	Name string `json:"name"`
	// From is the version before the release, and To the wanted one. Each is "" if it is unknown or there is none.
	From string `json:"from,omitempty"`
	To   string `json:"to,omitempty"`
	// IsChanged means that the release deploys, starts or stops the service.
	IsChanged bool `json:"changed"`
	// Calls counts the calls, messages and runs on the colour with the new code, and Failed those that have failed.
	Calls  int64 `json:"calls,omitempty"`
	Failed int64 `json:"failed,omitempty"`
	// Verdict is "" until the colours are compared.
	Verdict gate.State `json:"verdict,omitempty"`
	// Note says what the versions do not show, and NoteText is its form that the panel translates.
	Note     string          `json:"note,omitempty"`
	NoteText message.Message `json:"-"`
	// IsInTrouble means that the service has a finding, or has not started.
	IsInTrouble bool `json:"trouble,omitempty"`
}
