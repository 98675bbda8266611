package nacosprobe

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/tlstest"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

// serve starts a server that accepts logins, and returns its configuration. The gRPC port is the
// same as the HTTP port.
func serve(t *testing.T, config *tls.Config) constant.ServerConfig {
	t.Helper()
	srv := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/nacos/v1/auth/users/login" || r.PostFormValue("password") != "right" {
			http.Error(w, "unknown user!\n "+r.PostFormValue("password"), http.StatusForbidden)
			return
		}
		fmt.Fprint(w, `{"accessToken":"x"}`)
	}))
	srv.Config.ErrorLog = log.New(io.Discard, "", 0)
	scheme := "http"
	if config != nil {
		scheme, srv.TLS = "https", config
		srv.StartTLS()
	} else {
		srv.Start()
	}
	t.Cleanup(srv.Close)
	host, port, err := net.SplitHostPort(srv.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	n, err := strconv.ParseUint(port, 10, 16)
	if err != nil {
		t.Fatal(err)
	}
	return constant.ServerConfig{Scheme: scheme, IpAddr: host, Port: n, GrpcPort: n, ContextPath: "/nacos"}
}

// unreachableServer returns the configuration of a server that does not listen.
func unreachableServer(t *testing.T) constant.ServerConfig {
	t.Helper()
	return constant.ServerConfig{IpAddr: "127.0.0.1", Port: uint64(freeport.New(t)), GrpcPort: uint64(freeport.New(t))}
}

func TestServerWithoutGRPCPortIsExplained(t *testing.T) {
	down, old := unreachableServer(t), serve(t, nil)
	old.GrpcPort = down.GrpcPort
	for server, want := range map[constant.ServerConfig]bool{old: true, down: false} {
		err := diagnose(t.Context(), Target{Servers: []constant.ServerConfig{server}})
		if err == nil || strings.Contains(err.Error(), "upgrade a Nacos 1") != want {
			t.Errorf("got %v, want an error that names Nacos 1: %t", err, want)
		}
	}
}

func TestDiagnose(t *testing.T) {
	files, other := tlstest.New(t), tlstest.New(t)
	plain, secured, mutual, away := serve(t, nil), serve(t, files.Server(t, false)), serve(t, files.Server(t, true)), unreachableServer(t)
	mixed := secured
	mixed.Scheme = "http"
	trusting := constant.TLSConfig{Enable: true, CaFile: files.CA}
	own := constant.TLSConfig{Enable: true, CaFile: files.CA, CertFile: files.ClientCert, KeyFile: files.ClientKey}
	outsider := own
	outsider.CertFile, outsider.KeyFile = other.ClientCert, other.ClientKey
	one := func(s constant.ServerConfig) []constant.ServerConfig { return []constant.ServerConfig{s} }
	tests := []struct {
		name   string
		target Target
		want   []string // parts of the error; nil: no error
	}{
		{"well", Target{Servers: one(plain)}, nil},
		{"login", Target{Servers: one(plain), Username: "u", Password: "right"}, nil},
		{"wrong password", Target{Servers: one(plain), Username: "u", Password: "geheim"}, []string{`login of user "u" at http://127.0.0.1:`, "status 403", "unknown user! ***"}},
		{"nobody listens", Target{Servers: one(away)}, []string{grpcAddress(away), "connection refused"}},
		{"one of two", Target{Servers: []constant.ServerConfig{away, plain}}, nil},
		{"TLS", Target{Servers: one(secured), TLS: trusting, Username: "u", Password: "right"}, nil},
		{"mutual TLS", Target{Servers: one(mutual), TLS: own, Username: "u", Password: "right"}, nil},
		{"another CA", Target{Servers: one(secured), TLS: constant.TLSConfig{Enable: true, CaFile: other.CA}}, []string{grpcAddress(secured), "TLS: ", "certificate signed by unknown authority"}},
		{"no certificate", Target{Servers: one(mutual), TLS: trusting}, []string{grpcAddress(mutual), "TLS: ", "certificate required"}},
		{"a stranger's certificate", Target{Servers: one(mutual), TLS: outsider}, []string{grpcAddress(mutual), "TLS: ", "unknown certificate authority"}},
		{"no TLS there", Target{Servers: one(plain), TLS: trusting}, []string{grpcAddress(plain), "TLS: ", "first record does not look like a TLS handshake"}},
		{"login in clear at TLS", Target{Servers: one(mixed), TLS: trusting, Username: "u", Password: "right"}, []string{"login", "status 400"}},
		{"file is gone", Target{Servers: one(secured), TLS: constant.TLSConfig{Enable: true, CaFile: "/nowhere"}}, []string{"/nowhere"}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			err := diagnose(ctx, tt.target)
			if tt.want == nil {
				if err != nil {
					t.Errorf("Why = %v, want nil", err)
				}
				return
			}
			for _, want := range tt.want {
				if err == nil || !strings.Contains(err.Error(), want) {
					t.Errorf("Why = %v, want %q in it", err, want)
				}
			}
			if err != nil && strings.Contains(err.Error(), "geheim") {
				t.Errorf("Why = %v, with the password", err)
			}
		})
	}
}
