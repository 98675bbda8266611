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
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/test/tlstest"
	"github.com/bluegreen-go/bluegreen/sdk"
	sdknacos "github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// tokenTTL is the minimum for which nacos-sdk-go 2.3.6 always has a valid token. Every 5 s it
// checks whether the token is in about the last fifth of its lifetime, and renews it only then.
const tokenTTL = 12 * time.Second

// rightsCache is off in these tests, so that new roles apply at once.
const rightsCache = "nacos.core.auth.caching.enabled"

// securedServer contains a server that requires a login. Its gRPC port also supports TLS.
type securedServer struct {
	server      *nacos.Server
	tlsFiles    tlstest.Files
	adminConfig sdknacos.Config
	adminClient *sdknacos.Nacos
}

func newSecuredServer(t *testing.T, ttl time.Duration) *securedServer {
	t.Helper()
	w := &securedServer{tlsFiles: tlstest.New(t)}
	const tls = "nacos.remote.server.rpc.tls."
	w.server = nacos.RunT(t, nacos.Options{Properties: map[string]string{
		tls + "enableTls": "true", tls + "compatibility": "true",
		tls + "certChainFile": "file:" + w.tlsFiles.ServerCert, tls + "certPrivateKey": "file:" + w.tlsFiles.ServerKey,
		rightsCache: "false",
	}}.WithLogin(ttl))
	w.adminConfig = sdknacos.Config{
		Address: w.server.Addr(), Username: nacos.Admin, Password: nacos.AdminPassword, Timeout: eventually.Limit, Logger: slog.New(slog.DiscardHandler),
	}
	w.adminClient = openNacos(t, w.adminConfig)
	publishRules(t, w.adminClient, newCheckoutChannel(1, "order"))
	return w
}

// startTLSProxy puts mutual TLS in front of both ports and returns the address.
func (w *securedServer) startTLSProxy(t *testing.T) string {
	t.Helper()
	host, text, err := net.SplitHostPort(w.server.Addr())
	if err != nil {
		t.Fatal(err)
	}
	port, err := strconv.Atoi(text)
	if err != nil {
		t.Fatal(err)
	}
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(tlstest.FrontNacos(t, w.tlsFiles.Server(t, true), host, port)))
}

// clientTLSConfig returns a TLS configuration with a client certificate.
func (w *securedServer) clientTLSConfig() constant.TLSConfig {
	return constant.TLSConfig{Enable: true, CaFile: w.tlsFiles.CA, CertFile: w.tlsFiles.ClientCert, KeyFile: w.tlsFiles.ClientKey}
}

func TestNacosLoginAndTLS(t *testing.T) {
	t.Parallel()
	w := newSecuredServer(t, time.Hour)
	t.Run("second run", func(t *testing.T) { testSecondRunRevokesRights(t, w) }) // alone, because each run changes the shared role
	for name, test := range map[string]func(*testing.T, *securedServer){
		"wrong password": testWrongPassword, "no user": testMissingUser, "wrong namespace": testWrongNamespace,
		"TLS of the server": testServerTLS, "TLS before the server": testTLSProxy, "another CA": testUntrustedCA, "roles": testRolePermissions,
		"rights": testRightsOfRoles, "admin API": testAdminAPI,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, w)
		})
	}
}

// checkLoggedOnce waits until the log contains a line with all texts, and checks that there is only
// one.
func checkLoggedOnce(t *testing.T, l *logBuffer, texts ...string) {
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

func testWrongPassword(t *testing.T, w *securedServer) {
	var l logBuffer
	cfg := w.adminConfig
	cfg.Password, cfg.Logger = "wrong-secret", l.logger()
	client := startSDKClient(t, cfg, sdk.WithStartTimeout(time.Hour))
	eventually.True(t, "the source was asked", func() bool { return client.Stats().LoadErrors > 3 })
	if got := client.Rules().Origin(); got != sdk.NotLoaded {
		t.Errorf("origin %v, want not-loaded: the process stays closed", got)
	}
	checkLoggedOnce(t, &l, "the rules cannot be read", `login of user \"nacos\"`, "user exist or password is right", w.server.Addr())
	err := client.Links().Source.Err
	if err == nil || !strings.Contains(err.Error(), "login of user") {
		t.Errorf("source %v, want a refused login", err)
	}
	if strings.Contains(l.String(), "wrong-secret") || err != nil && strings.Contains(err.Error(), "wrong-secret") {
		t.Error("the password is in the log or the error")
	}
}

func testMissingUser(t *testing.T, w *securedServer) {
	cfg := w.adminConfig
	cfg.Username, cfg.Password = "", ""
	_, err := openNacos(t, cfg).Load(t.Context(), catalog.Index)
	if err == nil || !strings.Contains(err.Error(), "check user exist or password is right") || !strings.Contains(err.Error(), w.server.Addr()) {
		t.Fatalf("Load: error %v, want what the server says, and the address", err)
	}
	if list, err := openNacos(t, cfg).Agents(t.Context()); err == nil {
		t.Errorf("Agents = %v without an error, though the server refuses to list them", list)
	}
	if list, err := openCoordinator(t, cfg).Members(t.Context(), "billing"); err == nil {
		t.Errorf("Members = %v without an error, though the server refuses to list them", list)
	}
}

// testWrongNamespace covers a namespace that does not exist. Nacos does not report this and returns no
// documents.
func testWrongNamespace(t *testing.T, w *securedServer) {
	var l logBuffer
	cfg := w.adminConfig
	cfg.Namespace, cfg.Logger = "nowhere", l.logger()
	client := startSDKClient(t, cfg)
	eventually.True(t, "it is empty", func() bool { return client.Links().Empty })
	checkLoggedOnce(t, &l, "has no index document", `namespace \"nowhere\"`, w.server.Addr())
}

// startClientAndAwaitRules waits until a client follows the rules and has sent a report.
func startClientAndAwaitRules(t *testing.T, cfg sdknacos.Config) *sdk.Client {
	t.Helper()
	client := startSDKClient(t, cfg)
	eventually.True(t, "the rules are read", func() bool { return client.Rules().Channel("checkout") != nil })
	eventually.True(t, "it has reported", func() bool { return client.Stats().Reports > 0 })
	eventually.NoError(t, "both links work", func() error {
		l := client.Links()
		return errors.Join(l.Source.Err, l.Reporter.Err)
	})
	return client
}

// testServerTLS covers Nacos' own TLS for gRPC. The login is not encrypted.
func testServerTLS(t *testing.T, w *securedServer) {
	cfg := w.adminConfig
	cfg.TLS, cfg.Scheme = constant.TLSConfig{Enable: true, CaFile: w.tlsFiles.CA}, "http"
	startClientAndAwaitRules(t, cfg)
}

// testTLSProxy covers a TLS proxy in front of Nacos, for gRPC and for the login.
func testTLSProxy(t *testing.T, w *securedServer) {
	cfg := w.adminConfig
	cfg.Address, cfg.TLS = w.startTLSProxy(t), w.clientTLSConfig()
	startClientAndAwaitRules(t, cfg)
}

func testUntrustedCA(t *testing.T, w *securedServer) {
	var l logBuffer
	cfg := w.adminConfig
	cfg.TLS, cfg.Scheme, cfg.Logger = constant.TLSConfig{Enable: true, CaFile: tlstest.New(t).CA}, "http", l.logger()
	client := startSDKClient(t, cfg)
	checkLoggedOnce(t, &l, "the rules cannot be read", "certificate signed by unknown authority", w.server.Addr())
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
	client := startClientAndAwaitRules(t, w.adminConfig)
	var token string
	eventually.True(t, "a new token is valid", func() bool {
		token = fetchAccessToken(t, w)
		return readIndexStatusCode(t, w, token) == http.StatusOK
	})
	began := time.Now()
	eventually.True(t, "two lifetimes have passed", func() bool { return time.Since(began) > 2*tokenTTL+2*time.Second })
	if code := readIndexStatusCode(t, w, token); code != http.StatusForbidden {
		t.Errorf("status %d with the old token, want 403: does it expire at all?", code)
	}
	publishRules(t, w.adminClient, newCheckoutChannel(2, "order", "payment"))
	eventually.True(t, "the next revision", func() bool {
		ch := client.Rules().Channel("checkout")
		return ch != nil && ch.Revision == 2
	})
	t.Logf("%d load errors, %d report errors in %v", client.Stats().LoadErrors, client.Stats().ReportErrors, time.Since(began).Round(time.Second))
}

// fetchAccessToken returns a token.
func fetchAccessToken(t *testing.T, w *securedServer) string {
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

// readIndexStatusCode reads the index over HTTP and returns the status code.
func readIndexStatusCode(t *testing.T, w *securedServer, token string) int {
	t.Helper()
	v := url.Values{"dataId": {catalog.Index}, "groupName": {sdk.Group}, "namespaceId": {"public"}, "accessToken": {token}}
	res, err := http.Get("http://" + w.server.Addr() + "/nacos/v3/client/cs/config?" + v.Encode())
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	return res.StatusCode
}
