package oidc

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc/oidctest"

	"github.com/bluegreen-go/bluegreen/internal/control/panel"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

// fakeProvider is an OpenID Connect provider that accepts each sign-in at once.
type fakeProvider struct {
	*oidctest.Server
	t               *testing.T
	key             *rsa.PrivateKey
	server          *memnet.Server
	claims          map[string]any // in the signed token
	userInfo        map[string]any // at the UserInfo endpoint; nil: there is none
	lastAuthRequest url.Values     // parameters of the last authorization request
}

func newFakeProvider(t *testing.T) *fakeProvider {
	t.Helper()
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	p := &fakeProvider{t: t, key: key, Server: &oidctest.Server{PublicKeys: []oidctest.PublicKey{{PublicKey: key.Public(), KeyID: "k", Algorithm: "RS256"}}}}
	p.server = memnet.NewServer(t, p)
	p.SetIssuer(p.server.URL)
	return p
}

// ServeHTTP adds the endpoints for the sign-in to those of the test server.
func (p *fakeProvider) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch r.URL.Path {
	case "/.well-known/openid-configuration":
		p.serveDiscovery(w, r)
	case "/userinfo":
		if r.Header.Get("Authorization") != "Bearer a" {
			http.Error(w, "no token", http.StatusUnauthorized)
			return
		}
		_ = json.NewEncoder(w).Encode(p.userInfo)
	case "/auth":
		p.lastAuthRequest = r.URL.Query()
		http.Redirect(w, r, p.lastAuthRequest.Get("redirect_uri")+"?"+url.Values{"code": {"c"}, "state": {p.lastAuthRequest.Get("state")}}.Encode(), http.StatusFound)
	case "/token":
		proof := sha256.Sum256([]byte(r.PostFormValue("code_verifier")))
		if base64.RawURLEncoding.EncodeToString(proof[:]) != p.lastAuthRequest.Get("code_challenge") {
			http.Error(w, `{"error": "invalid_grant"}`, http.StatusBadRequest)
			return
		}
		claims := map[string]any{
			"iss": p.server.URL, "aud": "panel", "sub": "4711", "exp": time.Now().Add(time.Hour).Unix(), "nonce": p.lastAuthRequest.Get("nonce"),
		}
		maps.Copy(claims, p.claims)
		text, err := json.Marshal(claims)
		if err != nil {
			p.t.Error(err)
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(map[string]string{"access_token": "a", "token_type": "Bearer", "id_token": oidctest.SignIDToken(p.key, "k", "RS256", string(text))})
	default:
		p.Server.ServeHTTP(w, r)
	}
}

// serveDiscovery adds the UserInfo endpoint to the server's own document.
func (p *fakeProvider) serveDiscovery(w http.ResponseWriter, r *http.Request) {
	answer := httptest.NewRecorder()
	p.Server.ServeHTTP(answer, r)
	document := map[string]any{}
	if err := json.Unmarshal(answer.Body.Bytes(), &document); err != nil {
		p.t.Error(err)
	}
	if p.userInfo != nil {
		document["userinfo_endpoint"] = p.server.URL + "/userinfo"
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(document)
}

// startPanel serves a panel with a login through the provider.
func (p *fakeProvider) startPanel(t *testing.T) (address string, client *http.Client) {
	t.Helper()
	var handler http.Handler
	server := memnet.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { handler.ServeHTTP(w, r) }))
	shop, _ := auth.ParseGrant("operator:checkout")
	search, _ := auth.ParseGrant("admin:search")
	login, err := New(Config{
		Issuer: p.server.URL, ClientID: "panel", URL: server.URL, Name: "Example", Client: server.Client(),
		Grants: map[string]auth.Grant{"shop": shop, "search": search},
		Roles:  map[string]auth.Role{"release": auth.Operator, "platform": auth.Admin},
	})
	if err != nil {
		t.Fatal(err)
	}
	panel, err := panel.New(store.New(store.NewMemory()), panel.WithLogin(login), panel.WithLogger(slog.New(slog.DiscardHandler)))
	if err != nil {
		t.Fatal(err)
	}
	handler = panel
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(panel.Close)
	return server.URL, &http.Client{Transport: server.Client().Transport, Jar: jar}
}

func get(t *testing.T, client *http.Client, address string) (status int, page string) {
	t.Helper()
	res, err := client.Get(address)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	if err != nil {
		t.Fatal(err)
	}
	return res.StatusCode, string(body)
}

// cookieNames returns the names of the cookies that the browser has for an address.
func cookieNames(t *testing.T, client *http.Client, address string) (names []string) {
	t.Helper()
	to, err := url.Parse(address)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range client.Jar.Cookies(to) {
		names = append(names, c.Name)
	}
	return names
}

func TestUserHasTheGrantsOfAllGroups(t *testing.T) {
	p := newFakeProvider(t)
	address, client := p.startPanel(t)
	p.claims = map[string]any{"groups": []string{"shop", "search"}}
	get(t, client, address+"/login/with")
	const admitted = http.StatusNotFound // the store has no channels
	for path, want := range map[string]int{
		"checkout/edit": admitted, "checkout/undo/1": http.StatusForbidden, "search/undo/1": admitted, "mail/edit": http.StatusForbidden, "mail/history": admitted,
	} {
		if got, _ := get(t, client, address+"/channels/"+path); got != want {
			t.Errorf("%s: got %d, want %d", path, got, want)
		}
	}
}

// This test has real sockets.
func TestSignIn(t *testing.T) {
	tests := []struct {
		name   string
		claims map[string]any
		status int
		want   string // text on the page
	}{
		{"a group with a role", map[string]any{"groups": []string{"all", "release"}, "email": "ann@example.com", "email_verified": true}, 200, `title="may move releases" data-testid="user">ann@example.com<`},
		{"the highest role", map[string]any{"groups": []string{"platform", "release"}}, 200, `title="may do everything" data-testid="user">4711<`},
		{"one group as a text", map[string]any{"groups": "release", "email": "boss@example.com"}, 200, `data-testid="user">4711<`},
		{"no group", nil, 403, "have no role here"},
		{"a token belongs to another sign-in", map[string]any{"groups": "release", "nonce": "x"}, 403, "belongs to another sign-in"},
		{"a token for another program", map[string]any{"groups": "release", "aud": "shop"}, 403, "audience"},
		{"an old token", map[string]any{"groups": "release", "exp": 1}, 403, "expired"},
	}
	p := newFakeProvider(t)
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			address, client := p.startPanel(t)
			p.claims = tt.claims
			if _, page := get(t, client, address+"/jobs"); !strings.Contains(page, "Sign in with Example") {
				t.Fatalf("no way to sign in\n%s", page)
			}
			status, page := get(t, client, address+"/login/with?back=/jobs")
			if status != tt.status {
				t.Errorf("status %d, want %d\n%s", status, tt.status, page)
			}
			if left := cookieNames(t, client, address); slices.Contains(left, "bluegreen_login") {
				t.Errorf("the secrets of the sign-in stay in the browser: %q", left)
			}
			if status == http.StatusOK {
				if !strings.Contains(page, `content="0;url=/jobs"`) {
					t.Errorf("want to be sent to the page from before\n%s", page)
				}
				_, page = get(t, client, address+"/jobs")
			}
			if !strings.Contains(page, tt.want) {
				t.Errorf("want %q in\n%s", tt.want, page)
			}
		})
	}
}

// Some providers return groups and e-mail addresses only at their UserInfo endpoint.
func TestClaimsAreReadFromUserInfoEndpoint(t *testing.T) {
	person := func(more map[string]any) map[string]any {
		info := map[string]any{"sub": "4711"}
		maps.Copy(info, more)
		return info
	}
	for _, tt := range []struct {
		name         string
		claims, info map[string]any
		status       int
		want         string
	}{
		{"groups and address", nil, person(map[string]any{"groups": []string{"release"}, "email": "ann@example.com", "email_verified": "true"}),
			200, `title="may move releases" data-testid="user">ann@example.com<`},
		{"the token wins", map[string]any{"groups": "release"}, person(map[string]any{"groups": "platform"}), 200, `title="may move releases"`},
		{"a different user", nil, map[string]any{"sub": "1", "groups": "release"}, 403, "a different user"},
		{"a different user, but the token has a role", map[string]any{"groups": "release"}, map[string]any{"sub": "1", "groups": "platform"},
			200, `title="may move releases" data-testid="user">4711<`},
		{"no group there either", nil, person(nil), 403, "have no role here"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				p := newFakeProvider(t)
				p.claims, p.userInfo = tt.claims, tt.info
				address, client := p.startPanel(t)
				status, page := get(t, client, address+"/login/with?back=/jobs")
				if status != tt.status {
					t.Errorf("status %d, want %d\n%s", status, tt.status, page)
				}
				if status == http.StatusOK {
					_, page = get(t, client, address+"/jobs")
				}
				if !strings.Contains(page, tt.want) {
					t.Errorf("want %q in\n%s", tt.want, page)
				}
			})
		})
	}
}

// The panel refuses a redirect from the provider if the sign-in did not begin in this browser.
func TestCallbackFromAnotherBrowserIsRefused(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		p := newFakeProvider(t)
		p.claims = map[string]any{"groups": "release"}
		address, client := p.startPanel(t)
		if status, page := get(t, client, address+"/login/back?code=c&state=s"); status != http.StatusForbidden || !strings.Contains(page, "started in another browser") {
			t.Errorf("status %d\n%s", status, page)
		}
	})
}

// hangingTransport is a connection to a provider that never responds.
type hangingTransport struct{ requests atomic.Int64 }

// RoundTrip implements [http.RoundTripper].
func (s *hangingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	s.requests.Add(1)
	<-r.Context().Done()
	return nil, r.Context().Err()
}

// While the provider does not respond, a sign-in does not wait for the others. It ends when its
// browser disconnects.
func TestSignInsDoNotBlockEachOther(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		connection := &hangingTransport{}
		p, err := New(Config{Issuer: "https://id.example", ClientID: "panel", URL: "https://release.example", Others: auth.Viewer, Client: &http.Client{Transport: connection}})
		if err != nil {
			t.Fatal(err)
		}
		ctx, disconnect := context.WithCancel(t.Context())
		defer disconnect()
		const browsers = 3
		ended := make(chan error, browsers)
		for range browsers {
			go func() {
				_, _, err := p.Begin(ctx)
				ended <- err
			}()
		}
		eventually.True(t, "a request for each sign-in", func() bool { return connection.requests.Load() == browsers })
		disconnect()
		for range browsers {
			if err := eventually.Received(t, "the end of a sign-in", ended); !errors.Is(err, context.Canceled) {
				t.Errorf("got %v", err)
			}
		}
	})
}

func TestNewValidatesConfig(t *testing.T) {
	good := Config{Issuer: "https://id.example", ClientID: "panel", URL: "https://release.example", Others: auth.Viewer}
	if p, err := New(good); err != nil || p.Name() != "id.example" {
		t.Errorf("got %v, %v", p, err)
	}
	for name, change := range map[string]func(*Config){
		"no issuer": func(c *Config) { c.Issuer = "" }, "no client": func(c *Config) { c.ClientID = "" }, "no address": func(c *Config) { c.URL = "release" },
		"no role": func(c *Config) { c.Others = auth.NoRole },
	} {
		bad := good
		change(&bad)
		if _, err := New(bad); err == nil {
			t.Errorf("%s: no error", name)
		}
	}
	p, _ := New(good)
	if _, _, err := p.End(t.Context(), url.Values{"state": {"a"}, "error": {"denied"}}, "a b c"); !errors.Is(err, errRefused) || !strings.Contains(err.Error(), "denied") {
		t.Errorf("got %v", err)
	}
}
