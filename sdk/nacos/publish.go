package nacos

import (
	"context"
	"crypto/md5"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/nacos/configclient"
	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Errors of publish operations.
var (
	// ErrConflict means that the current document is not the one that the caller wants to
	// replace. It wraps [sdk.ErrConflict].
	ErrConflict = fmt.Errorf("nacos: %w", sdk.ErrConflict)
	// ErrUncertain means that the publish may have succeeded, or may still succeed.
	ErrUncertain = message.DeclareError("nacos.uncertain.v2", "nacos: it is not known whether the document was published")
	// ErrNoCAS means that the server ignores compare-and-set: Nacos before 2.3.2 with its embedded storage.
	ErrNoCAS error = permanentError{message.DeclareError("nacos.no-cas", "nacos: the server ignores compare-and-set (with the embedded storage, Nacos 2.3.2 or later is needed; or use MySQL)")}
)

const (
	missingDocumentChecksum = "absent"               // never equals an MD5 sum, so the publish succeeds only if the document does not exist
	confirmTimeout          = 2 * time.Second        // maximum delay until a read returns a publish
	typicalReadLag          = 110 * time.Millisecond // usual delay: Nacos makes publishes readable every 100 ms
	confirmInterval         = 250 * time.Millisecond
)

// Publish replaces the document old with content. If old is "", the document must not exist yet.
// Publish returns [ErrConflict] if the current document is another one.
//
// If a request fails, Publish reads the document and returns nil if it has the new content.
// Contents of different publishers must therefore differ, for example by a nonce. After
// [ErrUncertain] the caller may publish the same content again.
//
// Reads may return the old document for a short time. Publish waits up to 2 s until the new one
// can be read.
//
// The first call runs [Nacos.SelfTest]. Publish creates no document on a server that ignores
// compare-and-set. The test never prevents the change of a document, which may be an abort.
func (n *Nacos) Publish(ctx context.Context, dataID, content, old string) error {
	if err := n.checkBeforePublish(ctx, dataID, old); err != nil {
		return err
	}
	if old != "" {
		// For a missing document, the server ignores the comparison and creates it.
		now, err := n.pollDocument(ctx, dataID, func(now string) bool { return now != "" })
		if err != nil {
			return err
		}
		if now == "" {
			return textDeleted.NewError(dataID, ErrConflict)
		}
	}
	if err := n.swap(ctx, dataID, content, old); err != nil {
		return err
	}
	n.awaitReadable(ctx, dataID, old)
	return nil
}

// Remove deletes the document old. It returns [ErrConflict] if the current document is another one.
// Nacos cannot compare and delete in one request, so a publish between the two requests is lost.
func (n *Nacos) Remove(ctx context.Context, dataID, old string) error {
	if err := n.Swap(ctx, dataID, old, old); err != nil { // unlike a read, the comparison does not lag
		return err
	}
	if _, err := withClient(ctx, n, func(c *configclient.Client) (any, error) { return nil, c.Remove(dataID) }); err != nil {
		return textRemoveFailed.NewError(dataID, err)
	}
	n.awaitReadable(ctx, dataID, old)
	return nil
}

// awaitReadable waits until reads no longer return the replaced document old. If the server has
// lagged before, it skips the immediate read, which would only use up the read limit.
func (n *Nacos) awaitReadable(ctx context.Context, dataID, old string) {
	if n.embedded.isDetected.Load() {
		n.embedded.awaitCacheChange(ctx, dataID, old)
		return
	}
	if n.hasReadLag.Load() && !pause.For(ctx, typicalReadLag) {
		return
	}
	_, _ = n.pollDocument(ctx, dataID, func(now string) bool {
		if now == old {
			n.hasReadLag.Store(true)
		}
		return now != old
	})
}

// Swap works like Publish but without the additional reads; it normally sends one request. It is
// for documents that change often, if the writers remember the last content. A read directly
// after Swap may return the previous document. If the document was deleted, Swap creates it
// again. Swap writes only after the server has passed [Nacos.SelfTest].
func (n *Nacos) Swap(ctx context.Context, dataID, content, old string) error {
	if err := n.SelfTest(ctx); err != nil {
		return err
	}
	return n.swap(ctx, dataID, content, old)
}

// comparisonFor returns the checksum with which a publish replaces only old.
func comparisonFor(old string) string {
	if old == "" {
		return missingDocumentChecksum
	}
	return checksumOf(old)
}

func (n *Nacos) swap(ctx context.Context, dataID, content, old string) (err error) {
	if content == "" {
		return textEmptyContent.NewError(dataID)
	}
	sum := comparisonFor(old)
	if n.embedded.isDetected.Load() {
		err = n.embedded.swap(ctx, dataID, content, old)
	} else if err = n.put(ctx, dataID, content, sum); err != nil && isRejectedComparison(err) && n.detectEmbeddedCluster(ctx, confirmTimeout) {
		err = n.embedded.confirm(ctx, dataID, content, old, err)
	} else if err != nil {
		err = n.confirmPublish(ctx, dataID, content, old, err)
	}
	if n.embedded.isDetected.Load() && errors.Is(err, errFalseConflict) {
		n.publishOverDuplicate(ctx, dataID, content, old)
		err = n.embedded.confirm(ctx, dataID, content, old, err) // also repairs the cache after these attempts
	}
	if err == nil && old != "" && n.mayStoreDuplicates() {
		n.replacedVersions.add(dataID, sum)
	}
	return err
}

// confirmPublish determines the result of a publish that returned an error. A conflict does not prove that
// the publish has failed: nacos-sdk-go repeats a request without an answer, and the repeated request
// conflicts with the first one. confirmPublish accepts a conflict only after it has read a different
// document: reads may lag behind, and a cluster under load can reject a correct comparison.
func (n *Nacos) confirmPublish(ctx context.Context, dataID, content, old string, cause error) error {
	if configclient.IsUnstorable(cause) || lacksRights(cause) || refusal.ClassOf(cause) == refusal.Temporary {
		return textPublishFailed.NewError(dataID, explainFailedWrite(cause))
	}
	var now string
	var err error
	if isConflict(cause) {
		now, err = n.pollDocument(ctx, dataID, func(now string) bool { return now != old })
	} else {
		now, err = n.Load(ctx, dataID)
	}
	switch {
	case err != nil:
		return textPublishUncertain.NewError(dataID, ErrUncertain, cause)
	case now == content:
		return nil
	case now != old:
		// Either there is a new document, or the read returned a version older than old.
		// Publishing content over itself succeeds only if content is the current document.
		if n.put(ctx, dataID, content, checksumOf(content)) == nil {
			return nil
		}
		return textPublishFailed.NewError(dataID, ErrConflict)
	case isConflict(cause) && n.publishOverDuplicate(ctx, dataID, content, old):
		return nil
	}
	return textPublishFailed.NewError(dataID, explainFailedWrite(cause))
}

// isConflict reports whether the server has rejected the comparison, or two publishers have
// created the document at the same time.
func isConflict(err error) bool {
	text := strings.ToLower(err.Error())
	return strings.Contains(text, "cas publish") || strings.Contains(text, "already exist")
}

// pollDocument reads the document until ok returns true or the maximum read delay has passed. It returns
// the last content.
func (n *Nacos) pollDocument(ctx context.Context, dataID string, ok func(string) bool) (string, error) {
	return poll(ctx, n.Load, dataID, ok)
}

func poll(ctx context.Context, load func(context.Context, string) (string, error), dataID string, ok func(string) bool) (string, error) {
	limit := time.Now().Add(confirmTimeout)
	for {
		now, err := load(ctx, dataID)
		if err != nil || ok(now) || time.Now().After(limit) || !pause.For(ctx, confirmInterval) {
			return now, err
		}
	}
}

// put publishes the content. If sum is "", the server does not compare.
func (n *Nacos) put(ctx context.Context, dataID, content, sum string) error {
	_, err := withClient(ctx, n, func(c *configclient.Client) (any, error) {
		return nil, c.Publish(dataID, content, sum, n.metadataFor(dataID, sum == checksumOf(content)))
	})
	if err != nil && isClusterFailure(err) {
		n.embedded.isDetected.Store(true)
	}
	return err
}

func checksumOf(content string) string {
	sum := md5.Sum([]byte(content))
	return hex.EncodeToString(sum[:])
}
