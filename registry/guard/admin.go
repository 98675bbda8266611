package guard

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
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
)

// AdminConfig contains the address of the admin API and the credentials.
type AdminConfig struct {
	// Addresses are host:port of the servers' HTTP ports, or URLs with a context path. The client
	// tries them in order.
	Addresses []string
	// Namespace is the namespace id; "" is the public one.
	Namespace string
	// Username and Password are used for the login, if Nacos requires one. The user needs the admin
	// role.
	Username, Password string
	// Sign returns additional headers for a request about a service, such as the signature that a cloud
	// provider requires. It may be nil, and is called concurrently.
	Sign func(group, service string) map[string]string
	// Client sends the requests; nil means a client with a timeout of 5 s.
	Client *http.Client
}

// Admin is a client of the admin API of Nacos 3. Its methods may be called concurrently.
type Admin struct {
	cfg AdminConfig

	mu    sync.Mutex
	token string
}

// NewAdmin returns a client of the admin API. It connects at the first call.
func NewAdmin(cfg AdminConfig) (*Admin, error) {
	if len(cfg.Addresses) == 0 {
		return nil, errors.New("guard: no Nacos address is configured")
	}
	var bases []string
	for _, a := range cfg.Addresses {
		if !strings.Contains(a, "://") {
			a = "http://" + a
		}
		u, err := url.Parse(a)
		if err != nil {
			return nil, fmt.Errorf("guard: address %q: %w", a, err)
		}
		if u.Host == "" {
			return nil, fmt.Errorf("guard: address %q has no host; use host:port or a URL", a)
		}
		if u.Path == "" || u.Path == "/" {
			u.Path = "/nacos"
		}
		bases = append(bases, strings.TrimSuffix(u.String(), "/"))
	}
	cfg.Addresses = bases
	if cfg.Namespace == "" {
		cfg.Namespace = "public"
	}
	if cfg.Client == nil {
		cfg.Client = &http.Client{Timeout: 5 * time.Second}
	}
	return &Admin{cfg: cfg}, nil
}

const (
	instancePath = "/v3/admin/ns/instance"
	servicePath  = "/v3/admin/ns/service"
	loginPath    = "/v3/auth/user/login"
)

var errNoInstances = errors.New("not found") // the service has no instance

// List implements [Registry]. For a service that does not exist it returns no instances.
//
// Nacos 3 lists the instances of one cluster only, by default of DEFAULT. List therefore first
// requests the clusters of the service, and then the instances of each cluster.
func (a *Admin) List(ctx context.Context, group, service string) ([]Instance, error) {
	var detail struct {
		Clusters map[string]json.RawMessage `json:"clusterMap"`
	}
	v := a.queryValues(group, service)
	if err := a.callAnyServer(ctx, http.MethodGet, servicePath, v, &detail); err != nil {
		return nil, ignoreNotFound(err)
	}
	var all []Instance
	for _, cluster := range slices.Sorted(maps.Keys(detail.Clusters)) {
		var list []Instance
		v.Set("clusterName", cluster)
		if err := a.callAnyServer(ctx, http.MethodGet, instancePath+"/list", v, &list); ignoreNotFound(err) != nil {
			return nil, err
		}
		all = append(all, list...)
	}
	return all, nil
}

// ignoreNotFound returns nil if err means that the service or cluster does not exist, and otherwise
// err.
func ignoreNotFound(err error) error {
	if errors.Is(err, errNoInstances) {
		return nil
	}
	return err
}

// Edit implements [Registry]. It works like an edit in the console: it replaces metadata that other
// clients have set there for the same instance.
func (a *Admin) Edit(ctx context.Context, group, service string, e Edit) error {
	metadata := e.Metadata
	if metadata == nil {
		metadata = map[string]string{}
	}
	raw, err := json.Marshal(metadata)
	if err != nil {
		return fmt.Errorf("nacos: failed to encode the instance metadata: %w", err)
	}
	v := a.queryValues(group, service)
	v.Set("ip", e.IP)
	v.Set("port", strconv.Itoa(e.Port))
	if e.Cluster != "" {
		v.Set("clusterName", e.Cluster)
	}
	v.Set("weight", strconv.FormatFloat(e.Weight, 'g', -1, 64))
	v.Set("enabled", strconv.FormatBool(e.Enabled))
	v.Set("healthy", "true") // has no effect: an operator cannot set the health of an ephemeral instance
	v.Set("ephemeral", "true")
	v.Set("metadata", string(raw))
	return a.callAnyServer(ctx, http.MethodPut, instancePath, v, nil)
}

func (a *Admin) queryValues(group, service string) url.Values {
	if group == "" {
		group = "DEFAULT_GROUP"
	}
	return url.Values{"namespaceId": {a.cfg.Namespace}, "groupName": {group}, "serviceName": {service}}
}

// callAnyServer sends the request to one server after the other until one responds. It logs in if the server
// requires it, and starts again after a temporary refusal.
func (a *Admin) callAnyServer(ctx context.Context, method, path string, v url.Values, data any) error {
	_, err := refusal.Retry(ctx, func() (any, error) { return nil, a.callEachServerOnce(ctx, method, path, v, data) })
	return err
}

func (a *Admin) callEachServerOnce(ctx context.Context, method, path string, v url.Values, data any) error {
	var errs []error
	for _, base := range a.cfg.Addresses {
		err := a.callServer(ctx, method, base, path, v, data)
		if refusal.CauseOf(err) == refusal.Unauthenticated && a.cfg.Username != "" {
			if err = a.login(ctx, base); err == nil {
				err = a.callServer(ctx, method, base, path, v, data)
			}
		}
		if err == nil || errors.Is(err, errNoInstances) || ctx.Err() != nil {
			return err
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

func (a *Admin) login(ctx context.Context, base string) error {
	var answer struct {
		AccessToken string `json:"accessToken"`
	}
	form := url.Values{"username": {a.cfg.Username}, "password": {a.cfg.Password}}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, base+loginPath, strings.NewReader(form.Encode()))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	body, status, err := a.do(req)
	if err != nil {
		return fmt.Errorf("nacos: login as user %s failed: %w", a.cfg.Username, refusal.FromLogin(0, err.Error()))
	}
	if err := json.Unmarshal(body, &answer); err != nil || status != http.StatusOK || answer.AccessToken == "" {
		return fmt.Errorf("nacos: login as user %s failed: %w", a.cfg.Username, refusal.FromLogin(status, "status "+strconv.Itoa(status)))
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.token = answer.AccessToken
	return nil
}

func (a *Admin) callServer(ctx context.Context, method, base, path string, v url.Values, data any) error {
	target, body := base+path, v.Encode()
	if method == http.MethodGet {
		target, body = target+"?"+body, ""
	}
	req, err := http.NewRequestWithContext(ctx, method, target, strings.NewReader(body))
	if err != nil {
		return err
	}
	if body != "" {
		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	if a.cfg.Sign != nil {
		for name, value := range a.cfg.Sign(v.Get("groupName"), v.Get("serviceName")) {
			req.Header.Set(name, value)
		}
	}
	a.mu.Lock()
	token := a.token
	a.mu.Unlock()
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	raw, status, err := a.do(req)
	if err != nil {
		return err
	}
	return decodeResponse(method+" "+path, raw, status, data)
}

// maxResponseBytes limits the size of a response that is read.
const maxResponseBytes = 64 << 20

func (a *Admin) do(req *http.Request) (body []byte, status int, err error) {
	req.Close = req.URL.Scheme == "https" // HTTP/2 would keep using a connection that has died in silence
	res, err := a.cfg.Client.Do(req)
	if err != nil {
		return nil, 0, fmt.Errorf("nacos: %w", err)
	}
	defer func() { _ = res.Body.Close() }()
	body, err = io.ReadAll(io.LimitReader(res.Body, maxResponseBytes))
	if err != nil {
		return nil, 0, fmt.Errorf("nacos: %w", err)
	}
	return body, res.StatusCode, nil
}

// Codes in the response body for a service or cluster without instances. The first one comes with
// status 404. The response for an unknown path has no code.
const (
	codeNotFound  = 30000
	codeNoService = 21008
)

func decodeResponse(what string, body []byte, status int, data any) error {
	var answer struct {
		Code int             `json:"code"`
		Data json.RawMessage `json:"data"`
	}
	err := json.Unmarshal(body, &answer)
	switch {
	case status == http.StatusUnauthorized, status == http.StatusForbidden:
		return fmt.Errorf("nacos: %s: not allowed: %w", what, refusal.FromAnswer(status, fmt.Sprintf("%.200s", body)))
	case err == nil && (status == http.StatusNotFound && answer.Code == codeNotFound || answer.Code == codeNoService):
		return fmt.Errorf("nacos: %s: %w: %.200s", what, errNoInstances, answer.Data)
	case status == http.StatusNotFound || status == http.StatusGone || status == http.StatusNotImplemented:
		return fmt.Errorf("nacos: %s: the server has no such API (Nacos 3 is needed): status %d", what, status)
	case err != nil || status != http.StatusOK || answer.Code != 0:
		return fmt.Errorf("nacos: %s: status %d: %w", what, status, refusal.FromAnswer(status, fmt.Sprintf("%.300s", body)))
	case data == nil:
		return nil
	}
	if err := json.Unmarshal(answer.Data, data); err != nil {
		return fmt.Errorf("nacos: %s: %w", what, err)
	}
	return nil
}
