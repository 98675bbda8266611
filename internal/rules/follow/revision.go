package follow

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Errors of documents that must not replace the last good one. Package sdk exports them.
var (
	ErrOlderRevision = message.DeclareError("report.older-revision.v2", "the document's revision is older than the revision in use")
	ErrSameRevision  = message.DeclareError("report.same-revision.v2", "the document has changed without a new revision")
	ErrGone          = message.DeclareError("report.missing", "the document is missing")
)

// Next returns the version to follow after a document has changed to text. good is the last good
// version or nil, and goodText its text. After an error, the caller keeps good.
func Next[T any](good *T, goodText, text string, parse func(string) (*T, error), revision func(*T) int64) (*T, error) {
	switch {
	case text == "" && good == nil:
		return nil, ErrGone
	case text == "":
		return nil, textGone.NewError(ErrGone, revision(good))
	case good != nil && text == goodText:
		return good, nil
	}
	next, err := parse(text)
	if err == nil && good != nil {
		err = CheckRevision(revision(good), revision(next))
	}
	if err != nil {
		return nil, err
	}
	return next, nil
}

// CheckRevision returns an error unless a changed document has a higher revision.
func CheckRevision(have, got int64) error {
	switch {
	case got < have:
		return textGotRevision.NewError(ErrOlderRevision, got, have)
	case got == have:
		return textStillRevision.NewError(ErrSameRevision, got)
	}
	return nil
}

// MaxLag is how long a server of a cluster may return an outdated document.
const MaxLag = 30 * time.Second

// Lag records since when the source delivers outdated versions, by data ID.
type Lag map[string]time.Time

// IsWithinGracePeriod records the arrival of a version, and reports whether it is outdated and can be
// ignored. A push may always arrive late. Outdated reads are a problem after [MaxLag].
func (l Lag) IsWithinGracePeriod(dataID string, outdated, read bool) bool {
	if !outdated {
		delete(l, dataID)
		return false
	}
	if l[dataID].IsZero() {
		l[dataID] = time.Now()
	}
	return !read || time.Since(l[dataID]) < MaxLag
}
