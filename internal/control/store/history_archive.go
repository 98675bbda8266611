package store

import (
	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// unarchivedEntries is the number of newest entries that stay in the main document of a history. They are left if the
// archive is damaged.
const unarchivedEntries = 3

// selectArchivable returns the entries that may leave the main document of a history after newest was published.
func selectArchivable(entries []documents.Entry, newest *sdk.Channel) []documents.Entry {
	if newest.Zero != nil || newest.IsWithdrawn(sdk.Blue) || newest.IsWithdrawn(sdk.Green) {
		return nil // an emergency must not wait for another write
	}
	return entries[:max(0, len(entries)-unarchivedEntries)]
}
