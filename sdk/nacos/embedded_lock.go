package nacos

import (
	"context"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// A publisher that cannot read the database cannot repair the cache after a lost race, because it does not know the
// content of the winner. So such publishers avoid the race with a lock, which is a document that no process follows.
// The answer to a compare-and-set is true even if the cache is wrong, and a free lock has a known content.
//
// Publishers that read the database take turns instead, and so do those of earlier versions. The lock does not exclude them.

const (
	freeLock = "free\n"
	// lockTimeout is the time after which the holder of a lock counts as dead, if it has not changed the document.
	lockTimeout = 5 * time.Second
	// lockEchoTimeout limits the wait for the own lock to appear in the cache. A rival's refused attempt may hide it.
	lockEchoTimeout = time.Second
)

// swapWithLock is [embeddedCluster.swap] without the database.
func (c *embeddedCluster) swapWithLock(ctx context.Context, dataID, content, old string) error {
	// A lock would triple the frequent writes of heartbeats and of the claims of jobs. Their next write repairs the cache.
	if catalog.KindOf(dataID).Validity != catalog.Transient {
		unlock, err := c.lock(ctx, dataID, content, old)
		if err != nil {
			return err
		}
		defer unlock()
	}
	cached, err := c.awaitCached(ctx, dataID, old)
	if err != nil {
		return err
	}
	if cached == content {
		old = content // the comparison shows whether the database has it too
	}
	if !isReplaceable(cached, old) {
		return textPublishFailed.NewError(dataID, ErrConflict)
	}
	if err := c.replace(ctx, dataID, content, old); err != nil {
		return c.confirm(ctx, dataID, content, old, err)
	}
	c.doubtful.Delete(dataID)
	if catalog.KindOf(dataID).Validity != catalog.Transient && !c.awaitContent(ctx, dataID, content, confirmTimeout) {
		if now, err := c.loadCached(ctx, dataID); err == nil && now == old { // the member has dropped the update of its cache
			_ = c.put(ctx, dataID, content, checksumOf(content))
		}
	}
	return nil
}

// lock blocks until the caller may replace old. It returns [ErrConflict] if another publisher does so first. A lock that
// Nacos refuses for another reason than a rival is skipped, because it must not stop an abort.
func (c *embeddedCluster) lock(ctx context.Context, dataID, content, old string) (unlock func(), err error) {
	id, own := catalog.Lock+dataID, "held for "+checksumOf(content)+"\n"
	if cached, err := c.loadCached(ctx, id); err == nil && cached == "" {
		_ = c.put(ctx, id, freeLock, missingDocumentChecksum) // the leader confirms each creation, so that cannot decide a race
	}
	unlock = func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), detectionTimeout)
		defer cancel()
		_ = c.put(ctx, id, freeLock, checksumOf(own)) // otherwise the next publisher waits for lockTimeout
	}
	for began, isBroken := time.Now(), false; ; {
		err := c.put(ctx, id, own, checksumOf(freeLock))
		if err == nil {
			c.awaitContent(ctx, id, own, lockEchoTimeout) // the cache then has the write of the previous holder
		}
		if err == nil || !isRejectedComparison(err) || isBroken && time.Since(began) >= 2*lockTimeout {
			return unlock, nil
		}
		if !pause.For(ctx, confirmInterval) {
			return nil, context.Cause(ctx)
		}
		if cached, err := c.loadCached(ctx, dataID); err == nil && !isReplaceable(cached, old) && cached != content {
			return nil, textPublishFailed.NewError(dataID, ErrConflict)
		}
		if !isBroken && time.Since(began) >= lockTimeout {
			isBroken = true
			_ = c.put(ctx, id, freeLock, "")
		}
	}
}

// awaitContent reports whether the cache has a content within the limit.
func (c *embeddedCluster) awaitContent(ctx context.Context, dataID, want string, limit time.Duration) bool {
	for end := time.Now().Add(limit); ; {
		if now, err := c.loadCached(ctx, dataID); err != nil || now == want || time.Now().After(end) || !pause.For(ctx, turnPollInterval) {
			return err == nil && now == want
		}
	}
}
