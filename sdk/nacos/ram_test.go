package nacos

import (
	"crypto/hmac"
	"crypto/sha1"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// requireToken makes the server refuse reads and reports that are not signed with the temporary
// credentials key, secret and token.
func requireToken(srv *devstack.Server) {
	check := func(keyHeader, signature, signed string, r devstack.Request) (bool, error) {
		mac := hmac.New(sha1.New, []byte("secret"))
		mac.Write([]byte(signed))
		if h := r.Headers; h[keyHeader] != "key" || h["Spas-SecurityToken"] != "token" || h[signature] != base64.StdEncoding.EncodeToString(mac.Sum(nil)) {
			return true, devstack.ErrForbidden
		}
		return false, nil
	}
	srv.Control("ConfigQueryRequest", func(r devstack.Request) (bool, error) {
		return check("Spas-AccessKey", "Spas-Signature", sdk.Group+"+"+r.Headers["Timestamp"], r)
	})
	srv.Control("BatchInstanceRequest", func(r devstack.Request) (bool, error) { return check("ak", "signature", r.Headers["data"], r) })
}

// The test uses only sources of credentials that are variables or on loopback.
func TestTemporaryCredentials(t *testing.T) {
	issuer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Connection", "close")
		fmt.Fprint(w, `{"Code":"Success","AccessKeyId":"key","AccessKeySecret":"secret","SecurityToken":"token","Expiration":"2100-01-01T00:00:00Z"}`)
	}))
	defer issuer.Close()
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "ALIBABA_CLOUD_") {
			t.Setenv(name, "")
		}
	}
	keys := map[string]string{EnvAccessKey: "key", EnvSecretKey: "secret", "ALIBABA_CLOUD_SECURITY_TOKEN": "token"}
	for _, tt := range []struct {
		name, ram string
		env       map[string]string
	}{
		{"a token", "true", keys},
		{"an issuer", "true", map[string]string{"ALIBABA_CLOUD_CREDENTIALS_URI": issuer.URL}},
		{"not enabled", "false", keys},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Setenv(EnvRAM, tt.ram)
			for name, value := range tt.env {
				t.Setenv(name, value)
			}
			srv := devstack.RunT(t, devstack.WithConfig(sdk.Group, "doc", "text"))
			requireToken(srv)
			t.Setenv(EnvAddress, srv.Addr())
			cfg, err := ConfigFromEnv(testConfig(t, srv))
			if err != nil {
				t.Fatal(err)
			}
			n, ctx := open(t, cfg), testContext(t)
			if tt.ram == "false" {
				if got, err := n.Load(ctx, "doc"); err == nil {
					t.Errorf("got %q, want a refusal", got)
				}
				return
			}
			eventually.True(t, "the document is read", func() bool { got, _ := n.Load(ctx, "doc"); return got == "text" })
			eventually.NoError(t, "the report is written", func() error {
				return n.Report(ctx, sdk.Report{Identity: sdk.Identity{Service: "order", Boot: "boot"}})
			})
		})
	}
}
