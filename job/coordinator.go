package job

import (
	"context"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Coordinator stores the state that the processes of a service share: small documents that change
// by compare-and-set, and member lists. Package job/nacos keeps them in Nacos, [Memory] keeps them
// in the process. The methods may be called concurrently.
type Coordinator interface {
	// Source reads documents. Load may return an outdated document for a while. The job therefore
	// confirms each decision with Publish.
	sdk.Source
	// Publish replaces the document old by content. If old is "", the document must not exist yet.
	// Publish returns [sdk.ErrConflict] if the current document is neither old nor content. It
	// returns nil if the document is already equal to content, so different publishers must write
	// different contents. If the document was deleted, Publish may create it again. After any other
	// error the document may have been written, or may still be written later; the caller may then
	// publish the same content again.
	Publish(ctx context.Context, id, content, old string) error
	// Join adds a process to a member list until leave is called or the process dies.
	Join(ctx context.Context, list string, m Member) (leave func(context.Context) error, err error)
	// Members returns the members of a list, sorted by ID. A process that has died may still be in
	// the list for a while, and one that has just joined may be missing.
	Members(ctx context.Context, list string) ([]Member, error)
	// WatchMembers calls changed each time the list may have changed, until stop is called. Calls
	// may come late, twice or not at all, and from any goroutine. changed must not block.
	WatchMembers(list string, changed func()) (stop func(), err error)
}

// Member is a process that can run a job.
type Member struct {
	ID      string    // [sdk.Identity].Boot, which differs after each start of the process
	Color   sdk.Color // colour of the process
	Lane    string    // lane of the process; "" for the baseline
	Version string    // version of the program, for operators
	Host    string    // host of the process, for operators
	// Definition is the text of the job's [Definition] in this process.
	Definition string
	// UsesClaims is false with [WithoutClaims].
	UsesClaims bool
}
