package nacosconformance

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/login"
)

// Target is the tested server.
type Target struct {
	// Servers contains the addresses for the clients. They may belong to a proxy that Cut controls.
	Servers []constant.ServerConfig
	// Namespace is the ID of a second namespace for the tests. The default is "conformance".
	Namespace string
	// Admin gives access to the server as an administrator.
	Admin Admin
	// Cut closes the clients' connections, refuses new ones while it calls during, and then allows
	// them again. It is nil if the target does not support this.
	Cut func(t testing.TB, during func())
	// Restart stops the server, starts it again with its stored data and returns when the server is
	// ready. It is nil if the target does not support this.
	Restart func(t testing.TB)
	// HTTP is the address of the server's HTTP API as host:port. If it is empty, the answers of
	// this API are not tested.
	HTTP string
	// PassTime moves the server's clock. If it is nil, the tests wait instead.
	PassTime func(time.Duration)
	// PushDelay is the time for which the server collects changes of a service before it pushes
	// them. The default is 500 ms, as in a real server.
	PushDelay time.Duration
	// SkipEjection skips the test for the removal of silent clients, which takes half a minute.
	SkipEjection bool
}

// Admin contains the operations of the Nacos console that the suite uses.
type Admin interface {
	// Edit sets the weight, enabled and metadata of an instance. These values override those of its
	// owner.
	Edit(ctx context.Context, service Service, edit Edit) error
	// Instances returns all instances, including disabled ones.
	Instances(ctx context.Context, service Service) ([]model.Instance, error)
}

// Service identifies a service. An empty namespace stands for the public one.
type Service struct {
	Namespace, Group, Name string
}

// Edit is a console edit. As in the console, all three values are set at once.
type Edit struct {
	IP       string
	Port     uint64
	Weight   float64
	Enabled  bool
	Metadata map[string]string
}

// HTTPAdmin returns an [Admin] for a Nacos 3 server with the given HTTP address (host:port) and
// without access control.
func HTTPAdmin(addr string) Admin {
	return httpAdmin{baseURL: "http://" + addr + "/nacos/v3/admin/ns/instance", client: &http.Client{
		Timeout: eventually.Limit, Transport: &http.Transport{DisableKeepAlives: true},
	}}
}

type httpAdmin struct {
	baseURL string
	client  *http.Client
}

func (a httpAdmin) queryValues(s Service) url.Values {
	namespace := s.Namespace
	if namespace == "" {
		namespace = "public"
	}
	return url.Values{"namespaceId": {namespace}, "groupName": {s.Group}, "serviceName": {s.Name}}
}

// Edit implements [Admin].
func (a httpAdmin) Edit(ctx context.Context, s Service, e Edit) error {
	v := a.queryValues(s)
	v.Set("ip", e.IP)
	v.Set("port", strconv.FormatUint(e.Port, 10))
	v.Set("weight", strconv.FormatFloat(e.Weight, 'g', -1, 64))
	v.Set("enabled", strconv.FormatBool(e.Enabled))
	v.Set("ephemeral", "true")
	if e.Metadata != nil {
		raw, err := json.Marshal(e.Metadata)
		if err != nil {
			return fmt.Errorf("metadata: %w", err)
		}
		v.Set("metadata", string(raw))
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPut, a.baseURL, strings.NewReader(v.Encode()))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	return a.do(req, nil)
}

// Instances implements [Admin].
func (a httpAdmin) Instances(ctx context.Context, s Service) ([]model.Instance, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, a.baseURL+"/list?"+a.queryValues(s).Encode(), http.NoBody)
	if err != nil {
		return nil, err
	}
	var out []model.Instance
	if err := a.do(req, &out); err != nil && !errors.Is(err, errNotFound) {
		return nil, err
	}
	return out, nil
}

// Clusters returns the names of a service's clusters, sorted.
func (a httpAdmin) Clusters(ctx context.Context, s Service) ([]string, error) {
	target := strings.TrimSuffix(a.baseURL, "instance") + "service?" + a.queryValues(s).Encode()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, target, http.NoBody)
	if err != nil {
		return nil, err
	}
	var detail struct {
		ClusterMap map[string]json.RawMessage `json:"clusterMap"`
	}
	if err := a.do(req, &detail); err != nil && !errors.Is(err, errNotFound) {
		return nil, err
	}
	return slices.Sorted(maps.Keys(detail.ClusterMap)), nil
}

// errNotFound stands for the answer of a real server for a service without instances. Its status is
// 404, and its text is "service … is not found!" before the first registration and "cluster DEFAULT
// is not found!" after the last deregistration.
var errNotFound = errors.New("not found")

// Codes of the answers that correspond to errNotFound. The answer for an unknown path has no code.
const (
	codeServerError = 30000 // from the list of instances, with status 404
	codeNoService   = 21008 // from the description of a service, with status 400
)

func (a httpAdmin) do(req *http.Request, data any) error {
	resp, err := login.Do(a.client, req)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	raw, err := io.ReadAll(resp.Body)
	if err != nil {
		return fmt.Errorf("%s %s: %w", req.Method, req.URL.Path, err)
	}
	var envelope struct {
		Code    int             `json:"code"`
		Message string          `json:"message"`
		Data    json.RawMessage `json:"data"`
	}
	err = json.Unmarshal(raw, &envelope)
	if err == nil && (resp.StatusCode == http.StatusNotFound && envelope.Code == codeServerError ||
		resp.StatusCode == http.StatusBadRequest && envelope.Code == codeNoService) {
		return fmt.Errorf("%s %s: %w: %s", req.Method, req.URL.Path, errNotFound, envelope.Data)
	}
	if err != nil || resp.StatusCode != http.StatusOK || envelope.Code != 0 {
		return fmt.Errorf("%s %s: %s: %.300s", req.Method, req.URL.Path, resp.Status, raw)
	}
	if data == nil {
		return nil
	}
	return json.Unmarshal(envelope.Data, data)
}
