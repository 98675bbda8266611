package secured

import (
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/test/tlstest"
	"github.com/bluegreen-go/bluegreen/sdk"
	sdknacos "github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// tokenTTL is the minimum for which nacos-sdk-go 2.3.5 always has a valid token. Every 5 s it
// checks whether the token is in about the last fifth of its lifetime, and renews it only then.
const tokenTTL = 12 * time.Second

// securedServer contains a server that requires a login. Its gRPC port also supports TLS.
type securedServer struct {
	server *nacos.Server
	files  tlstest.Files
	admin  sdknacos.Config
	nacos  *sdknacos.Nacos
}

func newSecuredServer(t *testing.T, ttl time.Duration) *securedServer {
	t.Helper()
	w := &securedServer{files: tlstest.New(t)}
	const tls = "nacos.remote.server.rpc.tls."
	w.server = nacos.RunT(t, nacos.Options{Properties: map[string]string{
		tls + "enableTls": "true", tls + "compatibility": "true",
		tls + "certChainFile": "file:" + w.files.ServerCert, tls + "certPrivateKey": "file:" + w.files.ServerKey,
		"nacos.core.auth.caching.enabled": "false", // so that new roles apply at once
	}}.WithLogin(ttl))
	w.admin = sdknacos.Config{
		Address: w.server.Addr(), Username: nacos.Admin, Password: nacos.AdminPassword, Timeout: eventually.Limit, Logger: slog.New(slog.DiscardHandler),
	}
	w.nacos = open(t, w.admin)
	publish(t, w.nacos, checkout(1, "order"))
	return w
}

// front puts mutual TLS in front of both ports and returns the address.
func (w *securedServer) front(t *testing.T) string {
	t.Helper()
	host, text, err := net.SplitHostPort(w.server.Addr())
	if err != nil {
		t.Fatal(err)
	}
	port, err := strconv.Atoi(text)
	if err != nil {
		t.Fatal(err)
	}
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(tlstest.FrontNacos(t, w.files.Server(t, true), host, port)))
}

// own returns a TLS configuration with a client certificate.
func (w *securedServer) own() constant.TLSConfig {
	return constant.TLSConfig{Enable: true, CaFile: w.files.CA, CertFile: w.files.ClientCert, KeyFile: w.files.ClientKey}
}

func TestSecured(t *testing.T) {
	t.Parallel()
	w := newSecuredServer(t, time.Hour)
	for name, test := range map[string]func(*testing.T, *securedServer){
		"wrong password": wrongPassword, "no user": noUser, "wrong namespace": wrongNamespace,
		"TLS of the server": tlsOfServer, "TLS before the server": tlsBefore, "another CA": anotherCA, "roles": roles,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, w)
		})
	}
}

// saidOnce waits until the log contains a line with all texts, and checks that there is only one.
func saidOnce(t *testing.T, l *log, texts ...string) {
	t.Helper()
	count := func() (n int) {
		for line := range strings.Lines(l.String()) {
			all := true
			for _, text := range texts {
				all = all && strings.Contains(line, text)
			}
			if all {
				n++
			}
		}
		return n
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("%.4000s", l.String())
		}
	})
	eventually.True(t, "the log says "+strings.Join(texts, ", "), func() bool { return count() > 0 })
	if n := count(); n != 1 {
		t.Errorf("the log says %q %d times, want once", texts, n)
	}
}

func wrongPassword(t *testing.T, w *securedServer) {
	var l log
	cfg := w.admin
	cfg.Password, cfg.Logger = "wrong-secret", l.logger()
	client := follow(t, cfg, sdk.WithStartTimeout(time.Hour))
	eventually.True(t, "the source was asked", func() bool { return client.Stats().LoadErrors > 3 })
	if got := client.Rules().Origin(); got != sdk.NotLoaded {
		t.Errorf("origin %v, want not-loaded: the process stays closed", got)
	}
	saidOnce(t, &l, "the rules cannot be read", `login of user \"nacos\"`, "user exist or password is right", w.server.Addr())
	err := client.Links().Source.Err
	if err == nil || !strings.Contains(err.Error(), "login of user") {
		t.Errorf("source %v, want a refused login", err)
	}
	if strings.Contains(l.String(), "wrong-secret") || err != nil && strings.Contains(err.Error(), "wrong-secret") {
		t.Error("the password is in the log or the error")
	}
}

func noUser(t *testing.T, w *securedServer) {
	cfg := w.admin
	cfg.Username, cfg.Password = "", ""
	_, err := open(t, cfg).Load(t.Context(), sdk.IndexDataID)
	if err == nil || !strings.Contains(err.Error(), "check user exist or password is right") || !strings.Contains(err.Error(), w.server.Addr()) {
		t.Fatalf("Load: error %v, want what the server says, and the address", err)
	}
	if list, err := open(t, cfg).Agents(t.Context()); err == nil {
		t.Errorf("Agents = %v without an error, though the server refuses to list them", list)
	}
	if list, err := coordinator(t, cfg).Members(t.Context(), "billing"); err == nil {
		t.Errorf("Members = %v without an error, though the server refuses to list them", list)
	}
}

// wrongNamespace covers a namespace that does not exist. Nacos does not report this and returns no
// documents.
func wrongNamespace(t *testing.T, w *securedServer) {
	var l log
	cfg := w.admin
	cfg.Namespace, cfg.Logger = "nowhere", l.logger()
	client := follow(t, cfg)
	eventually.True(t, "it is empty", func() bool { return client.Links().Empty })
	saidOnce(t, &l, "no index of rules", `namespace \"nowhere\"`, w.server.Addr())
}

// reads waits until a client follows the rules and has sent a report.
func reads(t *testing.T, cfg sdknacos.Config) *sdk.Client {
	t.Helper()
	client := follow(t, cfg)
	eventually.True(t, "the rules are read", func() bool { return client.Rules().Channel("checkout") != nil })
	eventually.True(t, "it has reported", func() bool { return client.Stats().Reports > 0 })
	eventually.NoError(t, "both links work", func() error {
		l := client.Links()
		return errors.Join(l.Source.Err, l.Reporter.Err)
	})
	return client
}

// tlsOfServer covers Nacos' own TLS for gRPC. The login is not encrypted.
func tlsOfServer(t *testing.T, w *securedServer) {
	cfg := w.admin
	cfg.TLS, cfg.Scheme = constant.TLSConfig{Enable: true, CaFile: w.files.CA}, "http"
	reads(t, cfg)
}

// tlsBefore covers a TLS proxy in front of Nacos, for gRPC and for the login.
func tlsBefore(t *testing.T, w *securedServer) {
	cfg := w.admin
	cfg.Address, cfg.TLS = w.front(t), w.own()
	reads(t, cfg)
}

func anotherCA(t *testing.T, w *securedServer) {
	var l log
	cfg := w.admin
	cfg.TLS, cfg.Scheme, cfg.Logger = constant.TLSConfig{Enable: true, CaFile: tlstest.New(t).CA}, "http", l.logger()
	client := follow(t, cfg)
	saidOnce(t, &l, "the rules cannot be read", "certificate signed by unknown authority", w.server.Addr())
	if got := client.Rules().Origin(); got == sdk.FromSource {
		t.Errorf("origin %v, want nothing read", got)
	}
}

// TestTokenIsRenewed checks that a client can still read after its first token has expired.
func TestTokenIsRenewed(t *testing.T) {
	if !soak.On() {
		t.Skipf("needs a server with short-lived tokens; %s=1 starts it", soak.Env)
	}
	t.Parallel()
	w := newSecuredServer(t, tokenTTL)
	client := reads(t, w.admin)
	var token string
	eventually.True(t, "a new token is valid", func() bool {
		token = login(t, w)
		return ask(t, w, token) == http.StatusOK
	})
	began := time.Now()
	eventually.True(t, "two lifetimes have passed", func() bool { return time.Since(began) > 2*tokenTTL+2*time.Second })
	if code := ask(t, w, token); code != http.StatusForbidden {
		t.Errorf("status %d with the old token, want 403: does it expire at all?", code)
	}
	publish(t, w.nacos, checkout(2, "order", "payment"))
	eventually.True(t, "the next revision", func() bool {
		ch := client.Rules().Channel("checkout")
		return ch != nil && ch.Revision == 2
	})
	t.Logf("%d load errors, %d report errors in %v", client.Stats().LoadErrors, client.Stats().ReportErrors, time.Since(began).Round(time.Second))
}

// login returns a token.
func login(t *testing.T, w *securedServer) string {
	t.Helper()
	res, err := http.PostForm("http://"+w.server.Addr()+"/nacos/v3/auth/user/login", url.Values{"username": {nacos.Admin}, "password": {nacos.AdminPassword}})
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	var answer struct {
		AccessToken string `json:"accessToken"`
	}
	body, err := io.ReadAll(res.Body)
	if err == nil {
		err = json.Unmarshal(body, &answer)
	}
	if err != nil || answer.AccessToken == "" {
		t.Fatalf("login: %v: %s", err, body)
	}
	return answer.AccessToken
}

// ask reads the index over HTTP and returns the status code.
func ask(t *testing.T, w *securedServer, token string) int {
	t.Helper()
	v := url.Values{"dataId": {sdk.IndexDataID}, "groupName": {sdk.Group}, "namespaceId": {"public"}, "accessToken": {token}}
	res, err := http.Get("http://" + w.server.Addr() + "/nacos/v3/client/cs/config?" + v.Encode())
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	return res.StatusCode
}
