package nacos

import (
	"context"
	"errors"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/nacos/configclient"
	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
)

// Reasons why a release could not replace a document.
var (
	errBeta             = permanentError{message.DeclareError("nacos.beta", "it has a beta release in Nacos; publish or stop the beta first")}
	errOutdatedChecksum = permanentError{message.DeclareError("nacos.checksum", "its md5 in the database of Nacos does not match its content, as after an edit by SQL; publish it once in the console")}
	errOtherContent     = permanentError{message.DeclareError("nacos.other-content", "Nacos serves this host another content than it has stored; end a beta or gray release of the document, or publish it once in the console")}
)

var _ appconfig.Inspector = configGroup{}

// FindObstacle implements [appconfig.Inspector].
func (g configGroup) FindObstacle(ctx context.Context, dataID, content string) (obstacle, err error) {
	stored, err := g.loadWithMetadata(ctx, dataID)
	if err != nil {
		return nil, err
	}
	hasBeta, err := withClient(ctx, g.Nacos, func(c *configclient.Client) (bool, error) { return c.HasBeta(dataID) })
	switch {
	case hasBeta:
		return errBeta, nil
	case stored.Content != content:
		return errOtherContent, nil
	case stored.MD5 != "" && stored.MD5 != checksumOf(content): // an empty column matches each comparison
		return errOutdatedChecksum, nil
	}
	return nil, err
}

// Rehearse implements [appconfig.Inspector].
func (g configGroup) Rehearse(ctx context.Context, dataID, content string) error {
	if err := g.SelfTest(ctx); err != nil {
		return err
	}
	if _, err := g.loadWithMetadata(ctx, dataID); err != nil {
		return nil //nolint:nilerr // the publish would erase the description and the tags; FindObstacle has reported the error
	}
	err := g.put(ctx, dataID, content, checksumOf(content))
	switch {
	case err == nil:
		return nil
	case !isRejectedComparison(err):
		return g.explainDenial(explainFailedWrite(err))
	case g.embedded.isDetected.Load():
		_, _ = g.embedded.repairCache(ctx, dataID) // after an error, the next publisher tries again
	}
	return textCASFails.NewError(errOtherContent)
}

// Publish is like [Nacos.Publish], and keeps what the console shows about the document.
func (g configGroup) Publish(ctx context.Context, dataID, content, old string) error {
	var stored configclient.Document
	if old != "" {
		stored, _ = g.loadWithMetadata(ctx, dataID) // a description must not stop a rollback
	}
	err := g.Nacos.Publish(ctx, dataID, content, old)
	if errors.Is(err, ErrUncertain) && isConflict(err) && stored.MD5 != "" && stored.MD5 != checksumOf(stored.Content) {
		return errOutdatedChecksum
	}
	return g.explainDenial(err)
}

// loadWithMetadata reads a document from the database, and remembers its metadata for later publishes.
func (n *Nacos) loadWithMetadata(ctx context.Context, dataID string) (configclient.Document, error) {
	stored, err := withClient(ctx, n, func(c *configclient.Client) (configclient.Document, error) { return c.LoadStored(dataID) })
	if err == nil {
		n.metadata.Store(dataID, stored.Metadata)
	}
	return stored, n.explainAdminAPI(err)
}

// metadataFor returns the metadata for a publish. A document keeps its type unless it gets a new
// content of a type other than text.
func (n *Nacos) metadataFor(dataID string, isUnchanged bool) configclient.Metadata {
	remembered, _ := n.metadata.Load(dataID)
	m, _ := remembered.(configclient.Metadata)
	if m.Type == "" || !isUnchanged && n.documentType != "text" {
		m.Type = n.documentType
	}
	return m
}
