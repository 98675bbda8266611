package store

import (
	"context"
	"errors"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Configs deploys the configuration of one channel. Its methods are safe for concurrent use.
type Configs struct {
	storage *Store
	channel string
}

// Configs returns the client of a channel.
func (s *Store) Configs(channel string) Configs { return Configs{s, channel} }

// copyType is the type of copies in Nacos.
const copyType = "text"

// errCopyLost means that a copy is missing or has other content.
var errCopyLost = message.Declare("config.copy-lost", "the copy is missing or was edited; run bluegreen restore with the last backup").NewError()

// group returns the group of a document, and a client that repeats requests to it during an outage.
func (c Configs) group(name appconfig.Name, documentType string) (appconfig.Group, documents.Client, error) {
	docs := c.storage.Documents()
	backend, ok := c.storage.backend.(appconfig.Backend)
	if !ok {
		return nil, docs, textNoDocuments.NewError()
	}
	group, err := backend.ConfigGroup(name.Namespace, name.Group, documentType)
	docs.Backend = group
	return group, docs, err
}

// Load returns the content of a document, or "" if it does not exist.
func (c Configs) Load(ctx context.Context, name appconfig.Name) (content string, err error) {
	_, docs, err := c.group(name, copyType)
	if err == nil {
		content, err = docs.Load(ctx, name.DataID)
	}
	if err != nil {
		return "", textCannotRead.NewError(name, err)
	}
	return content, nil
}

// Replace replaces a document if its content is old. Otherwise the error wraps [sdk.ErrConflict].
func (c Configs) Replace(ctx context.Context, name appconfig.Name, documentType, content, old string) error {
	_, docs, err := c.group(name, documentType)
	if err == nil {
		err = docs.Replace(ctx, name.DataID, content, old)
	}
	if err != nil {
		return textCannotWrite.NewError(name, err)
	}
	return nil
}

// FindObstacle returns why Nacos would not replace a document with this content, or zero. It changes nothing.
// It warns if it cannot check.
func (c Configs) FindObstacle(ctx context.Context, name appconfig.Name, content string) message.Message {
	group, _, _ := c.group(name, copyType) // the read of the content has returned this error
	inspector, ok := group.(appconfig.Inspector)
	if !ok {
		return message.Message{}
	}
	obstacle, err := inspector.FindObstacle(ctx, name.DataID, content)
	if obstacle != nil {
		return message.OfError(obstacle)
	}
	if err != nil && ctx.Err() == nil {
		c.storage.settings.Warn(c.channel, textHTTPPortUnread.New(name, err))
	}
	return message.Message{}
}

// Rehearse returns an error unless Nacos replaces a document with the content that it has.
func (c Configs) Rehearse(ctx context.Context, name appconfig.Name, documentType, content string) error {
	group, docs, err := c.group(name, documentType)
	if inspector, ok := group.(appconfig.Inspector); ok {
		err = docs.Retry(ctx, message.Text(name.DataID), func() error { return inspector.Rehearse(ctx, name.DataID, content) })
	}
	if err != nil {
		return textCannotWrite.NewError(name, err)
	}
	return nil
}

func (c Configs) copyName(v appconfig.Version) appconfig.Name {
	return appconfig.NewName(v.Namespace, v.Group, v.CopyID(c.channel))
}

// Copy returns the content of a copy. The error may wrap [errCopyLost].
func (c Configs) Copy(ctx context.Context, v appconfig.Version) (string, error) {
	content, err := c.Load(ctx, c.copyName(v))
	if err == nil && appconfig.Hash(content) != v.Hash {
		return "", message.AboutDocument.NewError(c.copyName(v), errCopyLost)
	}
	return content, err
}

// WriteCopy stores a content of a document as a copy, and reports whether the copy was missing or wrong.
func (c Configs) WriteCopy(ctx context.Context, name appconfig.Name, content string) (isWritten bool, err error) {
	name = c.copyName(appconfig.Version{Name: name, Hash: appconfig.Hash(content)})
	stored, err := c.Load(ctx, name)
	if err != nil || stored == content {
		return false, err
	}
	if err := c.Replace(ctx, name, copyType, content, stored); err != nil {
		return true, err
	}
	now, err := c.Load(ctx, name)
	if err == nil && now != content && now != stored { // MySQL without its strict mode
		err = textTextChanged.NewError(name, sdk.ErrPermanent)
	}
	return true, err
}

// Copies returns the content of all copies of the channel that exist.
func (c Configs) Copies(ctx context.Context) (map[appconfig.Version]string, error) {
	pins, err := c.loadPins(ctx)
	if err != nil {
		return nil, err
	}
	all := map[appconfig.Version]string{}
	for _, v := range pins.Copies {
		if content, err := c.Copy(ctx, v); err == nil {
			all[v] = content
		} else if !errors.Is(err, errCopyLost) {
			return nil, err
		}
	}
	return all, nil
}

// removeCopies deletes the copies that are not in keep, and returns the deleted ones. After an error,
// the next release tries again.
func (c Configs) removeCopies(ctx context.Context, copies, keep []appconfig.Version) (removed []appconfig.Version) {
	for _, v := range copies {
		if slices.Contains(keep, v) {
			continue
		}
		group, _, err := c.group(v.Name, copyType)
		content := ""
		if err == nil {
			content, err = group.Load(ctx, v.CopyID(c.channel))
		}
		if content != "" {
			err = group.Remove(ctx, v.CopyID(c.channel), content)
		}
		if err == nil {
			removed = append(removed, v)
		} else if !errors.Is(err, sdk.ErrConflict) {
			c.storage.settings.Warn(c.channel, textCopyNotDeleted.New(c.copyName(v), err))
		}
	}
	return removed
}
