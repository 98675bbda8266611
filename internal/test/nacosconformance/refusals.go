package nacosconformance

import (
	"errors"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/internal/nacos/auth"
	"github.com/bluegreen-go/bluegreen/internal/nacos/configclient"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// RunRefusals tests how a server refuses requests. The server must require the login of this user, and must
// limit each type of request to a few dozen in a second or fewer. Other clients must not use it meanwhile.
func RunRefusals(t *testing.T, server constant.ServerConfig, username, password string) {
	t.Helper()
	s := &suite{Servers: []constant.ServerConfig{server}, runID: "refusals"}
	connect := func(t *testing.T, username, password string) map[string]func() error {
		cfg := *s.clientParam(t, "").ClientConfig
		cfg.TimeoutMs = uint64(eventually.Limit.Milliseconds())
		cfg.Username = username
		cfg.Password = password
		return s.requestsOfEachType(t, cfg)
	}
	t.Run("login", func(t *testing.T) {
		for _, user := range []string{username, "unknown-user"} {
			_, err := auth.Login(t.Context(), http.DefaultClient, server, user, "wrong-"+password)
			if refusal.CauseOf(err) != refusal.LoginRejected {
				t.Errorf("login of %s with a wrong password: got %v, want a rejected login", user, err)
			}
		}
	})
	t.Run("without a token", func(t *testing.T) { // as while a login is slow
		for name, request := range connect(t, "", "") {
			refused := awaitRefusal(t, name, request)
			if refused.Code != http.StatusForbidden || refused.Cause != refusal.Unauthenticated {
				t.Errorf("%s: got %+v, want code 403 for missing credentials", name, *refused)
			}
		}
	})
	t.Run("above the limit", func(t *testing.T) {
		for name, request := range connect(t, username, password) {
			refused := awaitRefusal(t, name, request)
			if refused.Code != http.StatusServiceUnavailable || !strings.HasPrefix(refused.Text.String(), "Tps Flow restricted:tps over limit :") {
				t.Errorf("%s: got %+v, want code 503 for the rate limit", name, *refused)
			}
			eventually.NoError(t, name+" is accepted again", request)
		}
	})
}

// RunSlowLogins tests a server whose logins take longer than nacos-sdk-go waits for them. The server must
// require the login of this user, and must answer each login after the delay.
func RunSlowLogins(t *testing.T, server constant.ServerConfig, username, password string, delay time.Duration) {
	t.Helper()
	timeout := delay * 4 / 5
	_, err := auth.Login(t.Context(), &http.Client{Timeout: timeout}, server, username, password)
	if refusal.CauseOf(err) != refusal.LoginIncomplete {
		t.Errorf("a login that is given up: got %v, want an incomplete login", err)
	}
	s := &suite{Servers: []constant.ServerConfig{server}, runID: "slow-logins"}
	cfg := *s.clientParam(t, "").ClientConfig
	cfg.TimeoutMs = uint64(timeout.Milliseconds())
	cfg.Username = username
	cfg.Password = password
	for name, request := range s.requestsOfEachType(t, cfg) {
		eventually.NoError(t, name+" is accepted", func() error {
			err := request()
			if refusal.ClassOf(err) == refusal.Final {
				t.Fatalf("%s: got the final refusal %v", name, err)
			}
			return err
		})
	}
}

// requestsOfEachType returns functions that send a request once, by the name of its type.
func (s *suite) requestsOfEachType(t *testing.T, cfg constant.ClientConfig) map[string]func() error {
	registry, err := naming.Open(s.Servers, cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(registry.Close)
	documents, err := configclient.Open(s.Servers, cfg, configGroup, configclient.NewListener(func(error) {}))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(documents.Close)
	name, once := s.uniqueName("refused"), registry.Proxy
	in := model.Instance{Ip: "10.0.0.1", Port: 20000, Weight: 1, Enable: true, Healthy: true, Ephemeral: true}
	return map[string]func() error{
		"InstanceRequest": func() error { return errorOf(once.RegisterInstance(name, configGroup, in)) },
		"BatchInstanceRequest": func() error {
			return errorOf(once.BatchRegisterInstance(name+"-batch", configGroup, []model.Instance{in}))
		},
		"ServiceQueryRequest": func() error { return errorOf(once.QueryInstancesOfService(name, configGroup, "", 0, false)) },
		"ServiceListRequest": func() error {
			return errorOf(once.GetServiceList(1, 1, configGroup, constant.DEFAULT_NAMESPACE_ID, nil))
		},
		"SubscribeServiceRequest": func() error { return errorOf(once.Subscribe(name, configGroup, "")) },
		"ConfigQueryRequest":      func() error { return errorOf(documents.Load(name)) },
		"ConfigPublishRequest": func() error {
			return documents.Publish(s.uniqueName("refused"), "text", "", configclient.Metadata{})
		},
		"ConfigRemoveRequest": func() error { return documents.Remove(s.uniqueName("missing")) },
	}
}

func errorOf[T any](_ T, err error) error { return err }

// awaitRefusal sends bursts of a request until the server refuses one.
func awaitRefusal(t *testing.T, name string, request func() error) (refused *refusal.Error) {
	t.Helper()
	const burst = 12
	eventually.True(t, name+" is refused", func() bool {
		errs := make([]error, burst)
		var wg sync.WaitGroup
		for i := range errs {
			wg.Go(func() { errs[i] = request() })
		}
		wg.Wait()
		return errors.As(errors.Join(errs...), &refused)
	})
	return refused
}
