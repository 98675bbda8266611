package guard

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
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
	// Username and Password are used for the login, if Nacos requires one. The user needs the right
	// to read the instances, and to write them for [Admin.Edit].
	Username, Password string
	// Sign returns additional headers for a request about a service, such as the signature that a cloud
	// provider requires. It may be nil, and is called concurrently.
	Sign func(group, service string) map[string]string
	// Client sends the requests; nil means a client with a timeout of 5 s.
	Client *http.Client
}

// Admin is a client of the admin API of Nacos 2 or 3. Its methods may be called concurrently.
type Admin struct {
	cfg AdminConfig
	// isNacos2 says which API the last server had. The client tries that one first.
	isNacos2 atomic.Bool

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

var (
	errNoInstances = errors.New("not found") // the service has no instance
	errNoAPI       = errors.New("the server has no such API; check the address and the context path of Nacos")
)

// List implements [Registry]. For a service that does not exist it returns no instances.
//
// Nacos lists the instances of one cluster only. List therefore first requests the clusters of the
// service, and then the instances of each cluster.
func (a *Admin) List(ctx context.Context, group, service string) ([]Instance, error) {
	var clusters clusterNames
	v := a.queryValues(group, service)
	if err := a.callAnyServer(ctx, readService, v, &clusters); err != nil {
		return nil, ignoreNotFound(err)
	}
	var all []Instance
	for _, cluster := range clusters {
		var list []Instance
		v.Set("clusterName", cluster)
		if err := a.callAnyServer(ctx, listInstances, v, &list); ignoreNotFound(err) != nil {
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
	return a.callAnyServer(ctx, editInstance, v, nil)
}

func (a *Admin) queryValues(group, service string) url.Values {
	if group == "" {
		group = "DEFAULT_GROUP"
	}
	return url.Values{"namespaceId": {a.cfg.Namespace}, "groupName": {group}, "serviceName": {service}}
}

// callAnyServer sends the request to one server after the other until one responds. It logs in if the server
// requires it, and starts again after a temporary refusal.
func (a *Admin) callAnyServer(ctx context.Context, op adminOperation, v url.Values, data any) error {
	_, err := refusal.Retry(ctx, func() (any, error) { return nil, a.callEachServerOnce(ctx, op, v, data) })
	return err
}

func (a *Admin) callEachServerOnce(ctx context.Context, op adminOperation, v url.Values, data any) error {
	var errs []error
	for _, base := range a.cfg.Addresses {
		err := a.callServer(ctx, base, op, v, data)
		if refusal.CauseOf(err) == refusal.Unauthenticated && a.cfg.Username != "" {
			if err = a.login(ctx, base); err == nil {
				err = a.callServer(ctx, base, op, v, data)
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
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, base+logIn.path(a.isNacos2.Load()), strings.NewReader(form.Encode()))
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

// callServer sends the request in the API of the last server, and in the other API if this server lacks that one.
func (a *Admin) callServer(ctx context.Context, base string, op adminOperation, v url.Values, data any) error {
	isNacos2 := a.isNacos2.Load()
	err := a.callAPI(ctx, base, op, isNacos2, v, data)
	if !errors.Is(err, errNoAPI) {
		return err
	}
	otherErr := a.callAPI(ctx, base, op, !isNacos2, v, data)
	if errors.Is(otherErr, errNoAPI) {
		return err
	}
	a.isNacos2.Store(!isNacos2)
	return otherErr
}

func (a *Admin) callAPI(ctx context.Context, base string, op adminOperation, isNacos2 bool, v url.Values, data any) error {
	method, path := op.method, op.path(isNacos2)
	fields, decode := v, decodeNacos3Response
	if isNacos2 {
		fields, decode = nacos2Fields(v), decodeNacos2Response
	}
	target, body := base+path, fields.Encode()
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
	if err := decode(raw, status, data); err != nil {
		return fmt.Errorf("nacos: %s %s: %w", method, path, err)
	}
	return nil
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
