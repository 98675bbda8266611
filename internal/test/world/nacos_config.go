package world

import (
	"crypto/md5" //nolint:gosec // Nacos compares documents by it
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/config_client"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"
)

const (
	readLag             = 100 * ms        // until a publish is readable
	documentRepeatDelay = 5 * time.Minute // until the client notices a lost push
)

var (
	errComparison = errors.New("cas publish fail, server md5 may have changed")
	errReadOnly   = errors.New("the MySQL server is running with the --read-only option so it cannot execute this statement")
)

// configClient is a model of the config client of nacos-sdk-go.
type configClient struct {
	config_client.IConfigClient // nil: the product calls only the methods below
	*link
	listeners map[key]*documentListener
}

type documentListener struct {
	onChange func(namespace, group, dataID, content string)
	known    string
}

func (s *nacosServer) newConfigClient(contextPath string) *configClient {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := &configClient{link: s.links[contextPath], listeners: map[key]*documentListener{}}
	s.configClients = append(s.configClients, c)
	return c
}

// store writes a document; "" deletes it. It needs the lock.
func (s *nacosServer) store(k key, content string) {
	if s.stored[k] == content {
		return
	}
	s.stored[k] = content
	s.after(readLag, func() {
		s.cached[k] = s.stored[k]
		for _, c := range s.configClients {
			c.push(k)
		}
	})
	s.world.onPublish(k.name, content)
}

func (c *configClient) pushAll() {
	for k := range c.listeners {
		c.push(k)
	}
}

func (c *configClient) push(k key) {
	if c.listeners[k] == nil {
		return
	}
	c.server.after(c.server.pushDelay(documentRepeatDelay), func() {
		if l, content := c.listeners[k], c.server.cached[k]; l != nil && c.isUp.Load() && l.known != content {
			l.known = content
			go l.onChange("", k.group, k.name, content)
		}
	})
}

func (c *configClient) GetConfig(p vo.ConfigParam) (content string, err error) {
	err = c.request(func() error { content = c.server.cached[key{p.Group, p.DataId}]; return nil })
	return content, err
}

// PublishConfig ignores the comparison for a missing document, as Nacos does.
func (c *configClient) PublishConfig(p vo.ConfigParam) (bool, error) {
	k := key{p.Group, p.DataId}
	err := c.request(func() error {
		if c.server.writeFaults.Load() > 0 {
			return errReadOnly
		}
		if old := c.server.stored[k]; old != "" && p.CasMd5 != "" && p.CasMd5 != fmt.Sprintf("%x", md5.Sum([]byte(old))) { //nolint:gosec // as Nacos does
			return errComparison
		}
		c.server.store(k, p.Content)
		return nil
	})
	return err == nil, err
}

func (c *configClient) DeleteConfig(p vo.ConfigParam) (bool, error) {
	return c.PublishConfig(vo.ConfigParam{Group: p.Group, DataId: p.DataId})
}

func (c *configClient) ListenConfig(p vo.ConfigParam) error {
	k := key{p.Group, p.DataId}
	withLock(&c.server.mu, func() { c.listeners[k] = &documentListener{p.OnChange, c.server.cached[k]} })
	return nil
}

func (c *configClient) SearchConfig(p vo.SearchConfigParam) (*model.ConfigPage, error) {
	page := &model.ConfigPage{PagesAvailable: 1}
	return page, c.request(func() error {
		for k, content := range c.server.stored {
			if k.group == p.Group && content != "" {
				page.PageItems = append(page.PageItems, model.ConfigItem{Group: k.group, DataId: k.name, Content: content})
			}
		}
		return nil
	})
}

func (c *configClient) CloseClient() {
	withLock(&c.server.mu, func() { clear(c.listeners); c.server.configClients = without(c.server.configClients, c) })
}

// serveHTTP answers at the HTTP port: the mode of the server, and documents from its database.
func (s *nacosServer) serveHTTP(out http.ResponseWriter, in *http.Request) error {
	var l *link
	number, path, _ := strings.Cut(in.URL.Path[1:], "/")
	withLock(&s.mu, func() { l = s.links["/"+number] })
	return l.request(func() error {
		answer := map[string]any{"code": 20004} // not found
		if strings.HasSuffix(path, "/state") {
			answer = map[string]any{"startup_mode": "standalone"}
		} else if content := s.stored[key{in.URL.Query().Get("group"), in.URL.Query().Get("dataId")}]; content != "" {
			answer = map[string]any{"content": content}
		}
		return json.NewEncoder(out).Encode(answer)
	})
}
