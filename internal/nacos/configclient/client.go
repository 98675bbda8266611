// Package configclient reads, writes and follows the documents of one Nacos group. It uses the
// connection and the login of nacos-sdk-go, but not its config client, which writes each document to a
// file, hides a refused listen request and clears the description of a document.
package configclient

import (
	"context"
	"fmt"
	"maps"
	"strconv"
	"sync"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/common/http_agent"
	"github.com/nacos-group/nacos-sdk-go/v2/common/nacos_server"
	"github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc/rpc_request"
	"github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc/rpc_response"
	"github.com/nacos-group/nacos-sdk-go/v2/common/security"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/util"

	"github.com/bluegreen-go/bluegreen/internal/nacos/auth"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
)

// Client is one connection. Its methods may be called concurrently.
type Client struct {
	*Storage

	listener      *Listener
	connection    Connection
	started       chan struct{} // closed after the first attempts to connect
	stopListening context.CancelFunc
	disconnect    func()
}

// Open logs in, and then connects in the background. It runs the listener until [Client.Close].
func Open(servers []constant.ServerConfig, cfg constant.ClientConfig, group string, listener *Listener) (*Client, error) {
	if err := naming.CheckEndpoint(servers, cfg); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	agent := &http_agent.HttpAgent{TlsConfig: cfg.TLSCfg}
	server, err := nacos_server.NewNacosServer(ctx, servers, cfg, agent, cfg.TimeoutMs, cfg.Endpoint, nil)
	var connection Connection
	if err == nil {
		connection, err = newConnection(ctx, server, cfg, listener)
	}
	if err != nil {
		cancel()
		return nil, fmt.Errorf("nacos: %w", err)
	}
	listening, stopListening := context.WithCancel(ctx)
	c := &Client{
		Storage: &Storage{
			server: server, session: auth.NewSession(ctx, server, cfg, connection.IsRunning), agent: agent,
			namespace: cfg.NamespaceId, group: group, timeoutMillis: cfg.TimeoutMs,
		},
		listener: listener, connection: connection, started: make(chan struct{}), stopListening: stopListening,
	}
	c.disconnect = sync.OnceFunc(func() {
		c.connection.Shutdown()
		cancel()
	})
	go func() {
		defer c.disconnect()
		c.connection.Start()
		close(c.started)
		listener.run(listening, c)
	}()
	return c, nil
}

// Close ends the connection. A client that is still starting ends after that.
func (c *Client) Close() {
	c.stopListening()
	select {
	case <-c.started:
		c.disconnect()
	default:
	}
}

// IsConnected reports whether the client has its connection.
func (c *Client) IsConnected() bool { return c.connection.IsRunning() }

// Load returns a document from the cache of the server, or "" if it does not exist.
func (c *Client) Load(dataID string) (string, error) {
	content, err := c.query(dataID)
	if err == nil {
		c.listener.recordRead(dataID, content)
	}
	return content, err
}

func (c *Client) query(dataID string) (string, error) {
	answer, err := send[*rpc_response.ConfigQueryResponse](c, rpc_request.NewConfigQueryRequest(c.group, dataID, c.namespace), c.timeoutMillis)
	switch {
	case hasCode(err, codeNoDocument):
		return "", nil
	case err != nil:
		return "", err
	}
	return answer.Content, nil
}

// Publish replaces the document if it has the checksum or does not exist; "" matches each checksum.
func (c *Client) Publish(dataID, content, checksum string, m Metadata) error {
	request := rpc_request.NewConfigPublishRequest(c.group, dataID, c.namespace, content, checksum)
	request.AdditionMap = map[string]string{
		"type": m.Type, "desc": m.Description, "config_tags": m.Tags, "appName": m.Application, "use": m.Use, "effect": m.Effect, "schema": m.Schema,
	}
	// Nacos keeps the tags and the application only if their keys are missing.
	maps.DeleteFunc(request.AdditionMap, func(_, value string) bool { return value == "" })
	_, err := send[rpc_response.IResponse](c, request, constant.DEFAULT_TIMEOUT_MILLS)
	return err
}

// Remove deletes a document.
func (c *Client) Remove(dataID string) error {
	_, err := send[rpc_response.IResponse](c, rpc_request.NewConfigRemoveRequest(c.group, dataID, c.namespace), constant.DEFAULT_TIMEOUT_MILLS)
	return err
}

// listen subscribes to documents, and returns those that have another checksum on the server.
func (c *Client) listen(checksums map[string]string) (changed []string, err error) {
	request := rpc_request.NewConfigBatchListenRequest(len(checksums))
	request.Group, request.Tenant = c.group, c.namespace // without a group, Nacos requires a right for the whole namespace
	for dataID, sum := range checksums {
		request.ConfigListenContexts = append(request.ConfigListenContexts, model.ConfigListenContext{Group: c.group, Tenant: c.namespace, DataId: dataID, Md5: sum})
	}
	answer, err := send[*rpc_response.ConfigChangeBatchListenResponse](c, request, constant.DEFAULT_TIMEOUT_MILLS)
	if hasCode(err, codeForbidden) { // a right for single documents may come with that for the namespace
		request.Group, request.Tenant = "", ""
		answer, err = send[*rpc_response.ConfigChangeBatchListenResponse](c, request, constant.DEFAULT_TIMEOUT_MILLS)
	}
	if err != nil {
		return nil, err
	}
	for _, document := range answer.ChangedConfigs {
		changed = append(changed, document.DataId)
	}
	return changed, nil
}

// send returns the answer to a request. nacos-sdk-go sends it up to three times.
func send[T rpc_response.IResponse](c *Client, request rpc_request.IRequest, timeoutMillis uint64) (answer T, err error) {
	<-c.started
	now := strconv.FormatInt(util.CurrentMillis(), 10)
	request.PutAllHeaders(map[string]string{
		constant.CLIENT_REQUEST_TS_HEADER: now, constant.CLIENT_REQUEST_TOKEN_HEADER: util.Md5(now), constant.EX_CONFIG_INFO: "true", constant.CHARSET_KEY: "utf-8",
	})
	answer, err = naming.Send[T](c.connection, c.session, request, security.BuildConfigResourceByRequest(request), timeoutMillis)
	if err != nil {
		return answer, replaceDatabaseError(err)
	}
	return answer, nil
}
