package naming

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/common/http_agent"
	"github.com/nacos-group/nacos-sdk-go/v2/common/nacos_server"
	"github.com/nacos-group/nacos-sdk-go/v2/common/security"
)

const (
	codeNotFound         = 20004   // in answers of Nacos 3
	maxStoredAnswerBytes = 8 << 20 // far above our largest document, also with the escapes of JSON
	storageTimeoutMillis = 2000    // for one server
)

// Storage reads documents from the database of Nacos, through its HTTP port. All reads of
// nacos-sdk-go go to a cache of the server. The methods may be called concurrently.
type Storage struct {
	server    *nacos_server.NacosServer // has the addresses and the login; its own requests log the token
	agent     *http_agent.HttpAgent
	namespace string
	preferred atomic.Int64 // counts failed servers, so that the next read begins with another one
	cancel    context.CancelFunc
}

// OpenStorage logs in. It may wait for the server.
func OpenStorage(servers []constant.ServerConfig, client constant.ClientConfig) (*Storage, error) {
	ctx, cancel := context.WithCancel(context.Background())
	agent := &http_agent.HttpAgent{TlsConfig: client.TLSCfg}
	server, err := nacos_server.NewNacosServer(ctx, servers, client, agent, client.TimeoutMs, client.Endpoint, nil)
	if err != nil {
		cancel()
		return nil, fmt.Errorf("nacos: %w", err)
	}
	return &Storage{server: server, agent: agent, namespace: client.NamespaceId, cancel: cancel}, nil
}

// Close stops the renewal of the login.
func (s *Storage) Close() { s.cancel() }

// Load returns a document, or "" if it does not exist. It asks each server at most once.
func (s *Storage) Load(group, dataID string) (content string, err error) {
	params := map[string]string{"dataId": dataID, "group": group, "groupName": group, "tenant": s.namespace, "namespaceId": s.namespace, "show": "all"}
	s.server.InjectSecurityInfo(params, security.BuildConfigResource(s.namespace, group, dataID))
	servers, first := s.server.GetServerList(), int(s.preferred.Load())
	err = errors.New("no Nacos server is known")
	for i := range servers {
		if content, err = s.loadFrom(servers[(first+i)%len(servers)], params); err == nil {
			return content, nil
		}
		s.preferred.Store(int64(first + i + 1))
	}
	return "", err
}

// storedAnswer has the fields of the answers of both versions of Nacos.
type storedAnswer struct {
	Code    int    `json:"code"`
	Content string `json:"content"` // Nacos 2
	Data    struct {
		Content string `json:"content"`
	} `json:"data"`
}

func (s *Storage) loadFrom(server constant.ServerConfig, params map[string]string) (string, error) {
	base := baseURL(server)
	var statuses []string
	for _, path := range []string{"/v3/admin/cs/config", constant.CONFIG_PATH} {
		status, body, err := s.get(base+path, params)
		if err != nil {
			return "", err
		}
		var answer storedAnswer
		_ = json.Unmarshal(body, &answer) // in errors, data is a text
		content := cmp.Or(answer.Data.Content, answer.Content)
		isMissingInVersion2 := status == http.StatusOK && len(body) == 0
		switch {
		case status == http.StatusOK && content != "":
			return content, nil
		case answer.Code == codeNotFound, isMissingInVersion2:
			return "", nil
		}
		statuses = append(statuses, fmt.Sprintf("%d for %s", status, path))
	}
	return "", fmt.Errorf("%s answers with status %s", base, strings.Join(statuses, " and "))
}

func (s *Storage) get(address string, params map[string]string) (status int, body []byte, err error) {
	resp, err := s.agent.Get(address, http.Header{"Connection": {"close"}}, storageTimeoutMillis, params)
	if withURL, ok := errors.AsType[*url.Error](err); ok {
		err = withURL.Err // the URL contains the token
	}
	if err != nil {
		return 0, nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	body, err = io.ReadAll(io.LimitReader(resp.Body, maxStoredAnswerBytes))
	return resp.StatusCode, body, err
}

func baseURL(server constant.ServerConfig) string {
	return cmp.Or(server.Scheme, "http") + "://" + net.JoinHostPort(strings.Trim(server.IpAddr, "[]"), strconv.FormatUint(server.Port, 10)) + cmp.Or(server.ContextPath, constant.WEB_CONTEXT)
}

// serverState is what a server says about itself.
type serverState struct {
	Mode     string       `json:"startup_mode"`
	Platform string       `json:"datasource_platform"`
	Data     *serverState `json:"data"` // Nacos 3
}

// IsEmbeddedCluster reports whether the servers say that they are a cluster without an external
// database. It needs no login. It returns an error if no server answers.
func (s *Storage) IsEmbeddedCluster() (bool, error) {
	err := errors.New("no Nacos server is known")
	for _, server := range s.server.GetServerList() {
		for _, path := range []string{"/v3/admin/core/state", "/v1/console/server/state"} {
			var body []byte
			if _, body, err = s.get(baseURL(server)+path, nil); err != nil {
				break
			}
			state := &serverState{}
			_ = json.Unmarshal(body, state) // the other version of Nacos answers with an error
			if state = cmp.Or(state.Data, state); state.Mode != "" {
				return state.Mode == "cluster" && (state.Platform == "" || state.Platform == "derby"), nil
			}
		}
		if err == nil {
			break
		}
	}
	return false, err
}
