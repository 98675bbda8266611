package bgconfig

import (
	"context"
	"errors"
	"sync"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/config_client"
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/nacos/attempt"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
)

// maxWrappedDocuments limits the documents of a wrapped client that releases can change, and so the
// size of the process report.
const maxWrappedDocuments = 64

// Option configures [Wrap].
type Option interface{ apply(*wrappedClient) }

type optionFunc func(*wrappedClient)

func (f optionFunc) apply(c *wrappedClient) { f(c) }

// WithReload promises that each listener has applied the whole content when it returns. A release of a
// document with a listener then needs no restart. check runs before the listener, and may be nil. Its
// error refuses the content, as in [Document.Reload].
func WithReload(check func(group, dataID, content string) error) Option {
	if check == nil {
		check = func(_, _, _ string) error { return nil }
	}
	return optionFunc(func(c *wrappedClient) { c.check = check })
}

// Wrap returns a client whose GetConfig and ListenConfig give the content for the colour of this
// process. Call it before the first use of the client, which must connect to the Nacos of the rules.
//
// The first GetConfig of a document blocks like [Open]; later calls return the content from memory.
// The listener of a document gets one call at a time. Encrypted documents, and all documents after
// the first 64, are read as without Wrap. For a local App, Wrap returns client.
func Wrap(app App, client config_client.IConfigClient, opts ...Option) config_client.IConfigClient {
	if app.Client().Process().Mode.IsLocal {
		return client
	}
	c := &wrappedClient{IConfigClient: client, process: processOf(app.Client()), namespace: namespaceOf(client), documents: map[appconfig.Name]*Document{}}
	for _, o := range opts {
		o.apply(c)
	}
	return c
}

// namespaceOf returns the namespace of a client. For another wrapper, it assumes that of the registry.
func namespaceOf(client config_client.IConfigClient) string {
	if c, ok := client.(interface {
		GetClientConfig() (constant.ClientConfig, error)
	}); ok {
		if cfg, err := c.GetClientConfig(); err == nil {
			return cfg.NamespaceId
		}
	}
	return value.Getenv(envRegistryNamespace)
}

type wrappedClient struct {
	config_client.IConfigClient

	process   *process
	namespace string
	check     func(group, dataID, content string) error // nil: the application cannot reload
	warnOnce  sync.Once

	mu        sync.Mutex
	documents map[appconfig.Name]*Document
}

// follow returns a document, or nil if the inner client handles it.
func (c *wrappedClient) follow(param vo.ConfigParam) *Document {
	name := appconfig.NewName(c.namespace, param.Group, param.DataId)
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.documents[name] != nil, name.DataID == "", appconfig.IsEncrypted(name.DataID):
	case len(c.documents) < maxWrappedDocuments:
		c.documents[name] = c.process.follow(name, &clientSource{client: c.IConfigClient, group: name.Group})
	default:
		c.warnOnce.Do(func() {
			c.process.client.Logger().Warn("bluegreen: the client reads too many configuration documents; releases do not reach this one and further ones",
				"document", name.String(), "limit", maxWrappedDocuments)
		})
	}
	return c.documents[name]
}

// GetConfig returns the content for the colour of this process.
func (c *wrappedClient) GetConfig(param vo.ConfigParam) (string, error) {
	d := c.follow(param)
	if d == nil {
		return c.IConfigClient.GetConfig(param)
	}
	if err := c.process.checkAddress(); err != nil {
		return "", err
	}
	if err := d.awaitContent(); err != nil {
		return "", err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.handler.notify == nil {
		d.announced = d.content
	}
	return d.content, nil
}

// ListenConfig sets the listener of a document. As in nacos-sdk-go, a second listener is ignored.
func (c *wrappedClient) ListenConfig(param vo.ConfigParam) error {
	d := c.follow(param)
	if d == nil || param.Group == "" { // the inner client refuses an empty group
		return c.IConfigClient.ListenConfig(param)
	}
	d.mu.Lock()
	hasListener := d.handler.notify != nil
	d.mu.Unlock()
	if hasListener || param.OnChange == nil {
		return nil
	}
	h := handler{notify: func(content string) { param.OnChange(c.namespace, param.Group, param.DataId, content) }}
	if c.check != nil {
		h.accept = func(content string) error { return c.check(param.Group, param.DataId, content) }
	}
	d.setHandler(h)
	return nil
}

// CancelListenConfig removes the listener of a document.
func (c *wrappedClient) CancelListenConfig(param vo.ConfigParam) error {
	c.mu.Lock()
	d := c.documents[appconfig.NewName(c.namespace, param.Group, param.DataId)]
	c.mu.Unlock()
	if d == nil {
		return c.IConfigClient.CancelListenConfig(param)
	}
	d.setHandler(handler{})
	return nil
}

// CloseClient closes the inner client. The application still uses what it has read, so the process
// continues to report its documents, and a release must restart it.
func (c *wrappedClient) CloseClient() {
	c.mu.Lock()
	for _, d := range c.documents {
		d.detach()
	}
	c.mu.Unlock()
	c.IConfigClient.CloseClient()
}

// clientSource makes a group of a client an sdk.Source.
type clientSource struct {
	client  config_client.IConfigClient
	group   string
	wasRead sync.Map // data IDs
}

// Load accepts the cache file of a disconnected client only at the first read. After a full disk,
// that file has a part of the document.
func (s *clientSource) Load(ctx context.Context, dataID string) (string, error) {
	content, err := attempt.Run(ctx, func() (string, error) { return s.client.GetConfig(vo.ConfigParam{DataId: dataID, Group: s.group}) })
	if err != nil {
		return "", err
	}
	_, isLibrary := s.client.(*config_client.ConfigClient)
	if _, wasRead := s.wasRead.LoadOrStore(dataID, true); wasRead && isLibrary && naming.IsConfigDisconnected(s.client) {
		return "", errors.New("the client is not connected to Nacos")
	}
	return content, nil
}

func (s *clientSource) Watch(dataID string, changed func(string)) (func(), error) {
	param := vo.ConfigParam{DataId: dataID, Group: s.group, OnChange: func(_, _, _, content string) { changed(content) }}
	return func() { _ = s.client.CancelListenConfig(param) }, s.client.ListenConfig(param)
}
