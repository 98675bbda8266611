package bgconfig

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
	"github.com/bluegreen-go/bluegreen/internal/rules/follow"
)

// loader reads the original of a document and its pinned copy, and keeps both in the last-good file.
// Only the goroutine of its follower calls its methods.
type loader struct {
	process  *process
	name     appconfig.Name
	follower *follow.Follower

	original    string
	hasOriginal bool
	isCurrent   bool // no change of the original is known
	readAt      time.Time
}

var errNacosUnavailable = errors.New("the process has started without Nacos")

// refreshOriginal reads the original after a push and at each poll. After an error, the loader has the
// content that it has read or saved last, if there is one.
func (l *loader) refreshOriginal(ctx context.Context) error {
	if l.follower.Watch(l.name.DataID); l.isCurrent && time.Since(l.readAt) < follow.PollInterval {
		return nil
	}
	key := "original of " + l.name.String()
	if !l.hasOriginal {
		if l.original, l.hasOriginal = l.process.lastGood.SavedTexts()[key]; l.hasOriginal && l.process.isNacosUnavailable() {
			return errNacosUnavailable // the start does not wait for one more timeout
		}
	}
	content, err := l.follower.Load(ctx, l.name.DataID)
	if err == nil {
		if l.isCurrent && content != l.original {
			l.process.client.Logger().Warn("bluegreen: a configuration document has changed without a push; if this repeats, check that the Nacos user may listen",
				"document", l.name.String(), "delay", follow.PollInterval)
		}
		l.original, l.hasOriginal, l.isCurrent, l.readAt = content, true, true, time.Now()
		l.process.save(key, content)
	}
	return err
}

// loadCopy returns the content with the hash. It never returns other content.
func (l *loader) loadCopy(ctx context.Context, channel, hash string) (string, error) {
	key := "copy of " + l.name.String()
	if saved := l.process.lastGood.SavedTexts()[key]; appconfig.Hash(saved) == hash {
		return saved, nil
	}
	dataID := appconfig.Version{Name: l.name, Hash: hash}.CopyID(channel)
	content, err := l.follower.Load(ctx, dataID)
	if err != nil {
		return "", err
	}
	if appconfig.Hash(content) != hash {
		return "", fmt.Errorf("the copy %s for the colour of this process is missing or was edited; run bluegreen restore, or roll the release back", dataID)
	}
	l.process.save(key, content)
	return content, nil
}
