package store

import (
	"context"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Backend stores the documents and the reports of the processes. sdk/nacos has the backend for
// Nacos; [Memory] is one for tests. The methods must be safe for concurrent use.
type Backend interface {
	// Load returns a document, or "" if it does not exist.
	Load(ctx context.Context, dataID string) (string, error)
	// Publish replaces a document atomically if its current content is old. If old is "", the
	// document must not exist. The error wraps sdk.ErrConflict if the document has other content.
	Publish(ctx context.Context, dataID, content, old string) error
	// Agents returns the newest report of every live process. Together with an error it may
	// return the reports that could be read.
	Agents(ctx context.Context) ([]sdk.Report, error)
}

// Lister is a [Backend] that can list its documents.
type Lister interface {
	// List returns the names of all documents.
	List(ctx context.Context) ([]string, error)
}
