package nacos

import (
	"context"
	"slices"
	"sync"

	"github.com/bluegreen-go/bluegreen/internal/nacos/attempt"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
)

// Nacos 3.0 to 3.2 store two copies of each document of the public namespace. For a publish, the
// server compares both copies with the document to be replaced: first a hidden copy, then the one
// that clients read. Every 30 s, a task of the server synchronizes the copies. If this happens
// during a publish, the task can restore an older version of the hidden copy. From then on, the
// server rejects every publish, even with a correct comparison, until the task has run again.
//
// A publisher can repair this if it knows the restored version: it replaces that version with the
// document that clients read. The server then changes the hidden copy. It refuses to change the
// other copy, which has a newer version.

const (
	maxVersionsPerDocument = 8    // per document
	maxTrackedDocuments    = 1024 // documents with remembered versions
)

// replacedVersions remembers the checksums of versions that this process has replaced.
type replacedVersions struct {
	mu   sync.Mutex
	byID map[string][]string // oldest first
}

// add records that this process has replaced a version.
func (v *replacedVersions) add(dataID, sum string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.byID == nil || len(v.byID) >= maxTrackedDocuments && v.byID[dataID] == nil {
		v.byID = map[string][]string{}
	}
	known := append(v.byID[dataID], sum)
	v.byID[dataID] = slices.Clone(known[max(0, len(known)-maxVersionsPerDocument):])
}

// newestFirst returns the versions that this process has replaced, newest first.
func (v *replacedVersions) newestFirst(dataID string) []string {
	v.mu.Lock()
	defer v.mu.Unlock()
	known := slices.Clone(v.byID[dataID])
	slices.Reverse(known)
	return known
}

// mayStoreDuplicates reports whether the server may store two copies of each document.
func (n *Nacos) mayStoreDuplicates() bool {
	return n.cfg.Namespace == "" || n.cfg.Namespace == "public"
}

// publishOverDuplicate publishes content over old after the server has rejected the comparison
// although old is the current document. It reports whether the publish has succeeded.
//
// It never replaces any document but old: all publishes have different contents, so a replaced
// version cannot become the current one again.
func (n *Nacos) publishOverDuplicate(ctx context.Context, dataID, content, old string) bool {
	if old == "" || !n.mayStoreDuplicates() {
		return false
	}
	if n.put(ctx, dataID, content, checksumOf(content)) == nil {
		return true // content was already published, but reads lag behind
	}
	for _, stale := range append([]string{checksumOf(content)}, n.replacedVersions.newestFirst(dataID)...) {
		isPublished, err := attempt.Run(ctx, func() (bool, error) {
			return n.resetAndPublish(context.WithoutCancel(ctx), dataID, content, old, stale), nil
		})
		if isPublished || err != nil {
			return isPublished
		}
	}
	return false
}

// resetAndPublish sets the hidden copy from the checksum stale to old, and then publishes content. It must not end
// between the two: if a slow publish of content reaches the other copy meanwhile, the copies would stay different.
func (n *Nacos) resetAndPublish(ctx context.Context, dataID, content, old, stale string) (isPublished bool) {
	const maxAttempts = 3
	_ = n.put(ctx, dataID, old, stale) // also returns an error if it has repaired the hidden copy
	for range maxAttempts {
		if err := n.put(ctx, dataID, content, checksumOf(old)); !naming.IsConnectionError(err) {
			return err == nil
		}
	}
	return false
}
