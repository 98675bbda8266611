package nacos

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/nacos/configclient"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// A Nacos cluster with embedded storage serves content that it has refused. Each member copies a
// publish into the cache for reads and pushes, even if the comparison in its database has failed
// (DistributedDatabaseOperateImpl.onApply). The loser of a race then reads its own content, processes
// follow that content, and no publish that is based on a read succeeds again.
//
// On such a cluster a publisher therefore:
//
//   - compares with the database first, and sends no publish that must fail;
//   - takes turns with other publishers if processes follow the document, so that no race is lost there;
//   - asks the database for the result of a failed publish, and publishes the stored content over
//     itself, which corrects the cache.

const (
	storageTimeout    = 5 * time.Second // of a read of the database
	detectionTimeout  = time.Second     // before the first publish
	turnTimeout       = 3 * time.Second // after this time, the publisher that has the turn counts as dead
	turnPollInterval  = 50 * time.Millisecond
	maxRepairAttempts = 10
)

// errFalseConflict calls for [Nacos.publishOverDuplicate].
var errFalseConflict = message.DeclareError("nacos.false-conflict.v2", "the server has rejected a correct comparison")

// embeddedCluster publishes to a cluster with embedded storage. Its methods may be called concurrently.
type embeddedCluster struct {
	put        func(ctx context.Context, dataID, content, sum string) error
	loadCached func(ctx context.Context, dataID string) (string, error)
	loadStored func(ctx context.Context, dataID string) (string, error)
	log        *slog.Logger

	isDetected  atomic.Bool
	hasWarned   atomic.Bool // of an unreadable database
	hasAnswered atomic.Bool // a server has answered the question for its storage
	doubtful    sync.Map    // data ID → checksum of a content that the cache may have without the database
}

// isClusterFailure reports whether the error comes from a cluster with embedded storage. Its
// followers report a failed comparison like any other consensus failure; its leader reports a conflict.
func isClusterFailure(err error) bool {
	return strings.Contains(err.Error(), "ConsistencyException")
}

// load reads the cache. It reads the database if the cache has a content that may have been refused.
func (c *embeddedCluster) load(ctx context.Context, dataID string) (string, error) {
	content, err := c.loadCached(ctx, dataID)
	sum, isDoubtful := c.doubtful.Load(dataID)
	if err != nil || !isDoubtful || sum != checksumOf(content) {
		return content, err
	}
	return c.loadStored(ctx, dataID)
}

// swap implements [Nacos.Swap].
func (c *embeddedCluster) swap(ctx context.Context, dataID, content, old string) error {
	stored, err := c.awaitTurn(ctx, dataID, content, old)
	if err != nil { // an unreadable database must not stop an abort
		c.warnOfDatabase(err)
		return c.swapWithLock(ctx, dataID, content, old)
	}
	if !isReplaceable(stored, old) {
		if cached, err := c.loadCached(ctx, dataID); err == nil && cached != stored {
			c.doubtful.Store(dataID, checksumOf(cached))
			c.awaitCacheChange(ctx, dataID, cached)
		}
		if stored == content {
			return nil
		}
		return textPublishFailed.NewError(dataID, ErrConflict)
	}
	if err := c.replace(ctx, dataID, content, old); err != nil {
		return c.confirm(ctx, dataID, content, old, err)
	}
	c.doubtful.Delete(dataID)
	return nil
}

func (c *embeddedCluster) warnOfDatabase(cause error) {
	if !errors.Is(cause, context.Canceled) && !c.hasWarned.Swap(true) {
		c.log.Warn("bluegreen: cannot read the database of this Nacos cluster, so a change at the same time by a process that can read it may block later changes", "error", cause)
	}
}

// replace sends a publish. It checks a creation, because the leader confirms one that has lost a race.
func (c *embeddedCluster) replace(ctx context.Context, dataID, content, old string) error {
	if err := c.put(ctx, dataID, content, comparisonFor(old)); err != nil || old != "" {
		return err
	}
	if stored, err := c.loadStored(ctx, dataID); err == nil && !isReplaceable(stored, content) {
		return ErrConflict
	}
	return nil
}

// isReplaceable reports whether Nacos accepts a publish over old. It creates a missing document
// without a comparison.
func isReplaceable(stored, old string) bool { return stored == old || stored == "" }

// awaitCached reads the cache until it has the wanted content or the maximum read delay has passed.
func (c *embeddedCluster) awaitCached(ctx context.Context, dataID, want string) (string, error) {
	return poll(ctx, c.loadCached, dataID, func(now string) bool { return now == want })
}

// awaitCacheChange waits until the cache no longer has a content that the database lacks, and repairs
// it after the maximum read delay. It does not repair at once: a member drops the update of its cache
// if it meets a read, or if a later request has overtaken it, so a needless repair can hide a publish.
func (c *embeddedCluster) awaitCacheChange(ctx context.Context, dataID, wrong string) {
	if now, err := poll(ctx, c.loadCached, dataID, func(now string) bool { return now != wrong }); err == nil && now == wrong {
		_, _ = c.repairCache(ctx, dataID) // after an error, the next publisher tries again
	}
}

// awaitTurn returns the stored document when no other publisher is about to replace old.
//
// A turn is a document with the checksums of the old and the new content. It ends when the old
// content is replaced. Publishers race for the turn, which no process reads.
func (c *embeddedCluster) awaitTurn(ctx context.Context, dataID, content, old string) (stored string, err error) {
	if !catalog.KindOf(dataID).IsFollowed {
		return c.loadStored(ctx, dataID)
	}
	from := "from: " + checksumOf(old) + "\n"
	own := from + "to: " + checksumOf(content) + "\n"
	seen, seenAt := "", time.Now()
	for failures := 0; ; {
		turn, err := c.loadStored(ctx, catalog.Turn+dataID) // first, so that it is not newer than the document
		if err != nil {
			return "", err
		}
		if stored, err = c.loadStored(ctx, dataID); err != nil || stored != old || turn == own {
			return stored, err
		}
		if turn != seen {
			seen, seenAt, failures = turn, time.Now(), 0
		}
		if failures > 1 { // without a rival: this user may not write turns
			return stored, nil
		}
		if isFree := !strings.HasPrefix(turn, from) || time.Since(seenAt) >= turnTimeout; isFree {
			if c.replace(ctx, catalog.Turn+dataID, own, turn) == nil {
				return stored, nil
			}
			failures++
		}
		if !pause.For(ctx, turnPollInterval) {
			return "", context.Cause(ctx)
		}
	}
}

// confirm returns the result of a publish that has returned an error.
func (c *embeddedCluster) confirm(ctx context.Context, dataID, content, old string, cause error) error {
	c.doubtful.Store(dataID, checksumOf(content))
	stored, err := c.repairCache(ctx, dataID)
	switch {
	case err != nil:
		return textPublishUnconfirmed.NewError(dataID, ErrUncertain, cause, err)
	case stored == content:
		c.doubtful.Delete(dataID)
		return nil
	case !isReplaceable(stored, old):
		return textPublishFailed.NewError(dataID, ErrConflict)
	case isRejectedComparison(cause) && !errors.Is(cause, errFalseConflict):
		cause = message.Because.NewError(errFalseConflict, cause)
	}
	return textPublishFailed.NewError(dataID, explainFailedWrite(cause))
}

// repairCache makes the cache serve the stored document, and returns the first one that it has read.
// If the caller gives up, the next publisher of the document repairs the cache.
func (c *embeddedCluster) repairCache(ctx context.Context, dataID string) (first string, err error) {
	if first, err = c.loadStored(ctx, dataID); err != nil {
		return "", err
	}
	stored := first
	for range maxRepairAttempts {
		if stored == "" || c.put(ctx, dataID, stored, checksumOf(stored)) == nil {
			break
		}
		newer, err := c.loadStored(ctx, dataID) // the repair may have lost a race itself
		if err != nil || newer == stored {
			break
		}
		stored = newer
	}
	return first, nil
}

// detectEmbeddedCluster reports whether Nacos is a cluster with embedded storage. It asks the servers
// until one has answered.
func (n *Nacos) detectEmbeddedCluster(ctx context.Context, limit time.Duration) bool {
	c := &n.embedded
	if c.isDetected.Load() || c.hasAnswered.Load() {
		return c.isDetected.Load()
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	_, _ = withClient(ctx, n, func(client *configclient.Client) (bool, error) { // a late answer still counts
		isEmbedded, err := client.IsEmbeddedCluster()
		c.isDetected.CompareAndSwap(false, isEmbedded)
		c.hasAnswered.CompareAndSwap(false, err == nil)
		return isEmbedded, err
	})
	return c.isDetected.Load()
}

// loadStored reads a document from the database of Nacos; "" if it does not exist.
func (n *Nacos) loadStored(ctx context.Context, dataID string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, storageTimeout)
	defer cancel()
	stored, err := n.loadWithMetadata(ctx, dataID)
	if err != nil {
		return "", textEmbeddedUnread.NewError(dataID, err)
	}
	return stored.Content, nil
}
