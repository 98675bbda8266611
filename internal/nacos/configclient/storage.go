package configclient

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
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

	"github.com/bluegreen-go/bluegreen/internal/nacos/auth"
	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
)

const (
	codeNotFound         = 20004   // in answers of Nacos 3
	maxStoredAnswerBytes = 8 << 20 // far above our largest document, also with the escapes of JSON
	storageTimeoutMillis = 2000    // for one server
	listTimeouts         = 3       // a page of a list may take as long as this many requests
	listPageSize         = 100
	pageSizeDivisor      = 4 // leads from listPageSize to 1
)

// Storage reads documents from the database of Nacos, through its HTTP port. Reads through the gRPC
// port go to a cache of the server. The methods may be called concurrently.
type Storage struct {
	server        *nacos_server.NacosServer // has the addresses; its own requests log the token
	session       *auth.Session
	agent         *http_agent.HttpAgent
	namespace     string
	group         string
	timeoutMillis uint64
	preferred     atomic.Int64 // counts failed servers, so that the next read begins with another one
}

// Metadata is what the console shows next to the content of a document.
type Metadata struct {
	Type        string `json:"type"`
	Description string `json:"desc"`
	Tags        string `json:"configTags"`
	Application string `json:"appName"`
	Use         string `json:"use"`
	Effect      string `json:"effect"`
	Schema      string `json:"schema"`
}

// Document is a row of the database. It is zero if the document does not exist.
type Document struct {
	Metadata

	Content string `json:"content"`
	MD5     string `json:"md5"` // compare-and-set uses this column
}

const adminPath = "/v3/admin/cs/config"

// LoadStored returns a document without regard to its beta.
func (s *Storage) LoadStored(dataID string) (d Document, err error) {
	err = s.read(adminPath, map[string]string{"dataId": dataID, "show": "all"}, storageTimeoutMillis, &d)
	return d, err
}

// HasBeta reports whether some hosts get another content of a document.
func (s *Storage) HasBeta(dataID string) (bool, error) {
	var beta Document
	err := s.read(adminPath+"/beta", map[string]string{"dataId": dataID, "beta": "true"}, s.timeoutMillis, &beta)
	return beta.Content != "", err
}

var errAnswerTooLarge = textLargeAnswer.NewError(maxStoredAnswerBytes >> 20)

// List returns the data IDs of the group. Nacos 2 also sends the content of each document, so List starts
// again with shorter pages if one is too large.
func (s *Storage) List() ([]string, error) {
	for pageSize := listPageSize; ; pageSize /= pageSizeDivisor {
		ids, err := s.listInPages(pageSize)
		if !errors.Is(err, errAnswerTooLarge) || pageSize < pageSizeDivisor {
			return ids, err
		}
	}
}

func (s *Storage) listInPages(pageSize int) (ids []string, err error) {
	for number, pages := 1, 1; number <= pages; number++ {
		var page struct {
			PagesAvailable int
			PageItems      []struct{ DataID string }
		}
		params := map[string]string{"dataId": "", "search": "accurate", "pageNo": strconv.Itoa(number), "pageSize": strconv.Itoa(pageSize)}
		if err := s.read(adminPath+"/list", params, listTimeouts*s.timeoutMillis, &page); err != nil {
			return nil, err
		}
		pages = page.PagesAvailable
		for _, item := range page.PageItems {
			ids = append(ids, item.DataID)
		}
	}
	return ids, nil
}

// read decodes an answer into result, unless the document does not exist. It asks each server at most
// once. The path is that of Nacos 3; Nacos 2 tells the requests apart by their parameters.
func (s *Storage) read(path string, params map[string]string, timeoutMillis uint64, result any) error {
	maps.Copy(params, map[string]string{"group": s.group, "groupName": s.group, "tenant": s.namespace, "namespaceId": s.namespace})
	return s.session.Send(security.BuildConfigResource(s.namespace, s.group, params["dataId"]), func(credentials map[string]string) error {
		maps.Copy(params, credentials)
		return s.readFromAnyServer(path, params, timeoutMillis, result)
	})
}

func (s *Storage) readFromAnyServer(path string, params map[string]string, timeoutMillis uint64, result any) error {
	servers, first := s.server.GetServerList(), int(s.preferred.Load())
	err := auth.ErrNoServers
	for i := range servers {
		if err = s.readFrom(baseURL(servers[(first+i)%len(servers)]), path, params, timeoutMillis, result); err == nil || errors.Is(err, errAnswerTooLarge) {
			return err
		}
		s.preferred.Store(int64(first + i + 1))
	}
	return err
}

func (s *Storage) readFrom(base, path string, params map[string]string, timeoutMillis uint64, result any) error {
	var statuses []string
	var denial *refusal.Error
	for _, path := range []string{path, constant.CONFIG_PATH} {
		status, body, err := s.get(base+path, params, timeoutMillis)
		if err != nil || decodeAnswer(path, status, body, result) {
			return err
		}
		switch refused := refusal.FromAnswer(status, auth.ResponseMessage(body)); {
		case refused.Cause.Class() == refusal.Temporary:
			return textErrorStatus.NewError(base, status, refused)
		case status == http.StatusForbidden:
			denial = refused
		}
		statuses = append(statuses, fmt.Sprintf("%d for %s", status, path))
	}
	if denial != nil {
		return textErrorStatus.NewError(base, strings.Join(statuses, " and "), denial)
	}
	return textWrongAddress.NewError(base, strings.Join(statuses, " and "))
}

// decodeAnswer reports whether the body is a result, or says that the document does not exist.
func decodeAnswer(path string, status int, body []byte, result any) bool {
	var answer struct {
		Code           int
		Data           json.RawMessage
		MD5, PageItems json.RawMessage // Nacos 2 has no envelope for documents and lists
	}
	_ = json.Unmarshal(body, &answer) // an error page need not be JSON
	switch {
	case answer.Code == codeNotFound:
		return true
	case status == http.StatusOK && len(body) == 0: // Nacos 3 answers so after an exception
		return path == constant.CONFIG_PATH
	case status != http.StatusOK, answer.Code != 0 && answer.Code != http.StatusOK:
		return false
	case answer.MD5 != nil || answer.PageItems != nil:
		answer.Data = body
	}
	return json.Unmarshal(answer.Data, result) == nil
}

func (s *Storage) get(address string, params map[string]string, timeoutMillis uint64) (status int, body []byte, err error) {
	resp, err := s.agent.Get(address, http.Header{"Connection": {"close"}}, timeoutMillis, params)
	if withURL, ok := errors.AsType[*url.Error](err); ok {
		err = withURL.Err // the URL contains the token
	}
	if err != nil {
		return 0, nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	body, err = io.ReadAll(io.LimitReader(resp.Body, maxStoredAnswerBytes+1))
	if len(body) > maxStoredAnswerBytes {
		return 0, nil, errAnswerTooLarge
	}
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
	err := auth.ErrNoServers
	for _, server := range s.server.GetServerList() {
		for _, path := range []string{"/v3/admin/core/state", "/v1/console/server/state"} {
			var body []byte
			if _, body, err = s.get(baseURL(server)+path, nil, storageTimeoutMillis); err != nil {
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
