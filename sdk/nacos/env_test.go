package nacos

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/internal/test/tempdir"
	"github.com/bluegreen-go/bluegreen/internal/test/tlstest"
)

func TestConfigFromEnv(t *testing.T) {
	files := tlstest.New(t)
	tests := []struct {
		name     string
		env      map[string]string
		defaults Config
		want     Config
	}{
		{"all", map[string]string{
			EnvAddress: "a:1,b:2", EnvNamespace: "ns", EnvGroup: "G", EnvUsername: "u", EnvPassword: "p",
			EnvAccessKey: "ak", EnvSecretKey: "sk", EnvContextPath: "/n", EnvScheme: "https", EnvTimeout: "7s",
			EnvCacheDir: "/c", EnvLogDir: "/l", EnvTLS: "true", EnvTLSCA: files.CA, EnvTLSCert: files.ClientCert, EnvTLSKey: files.ClientKey,
		}, Config{}, Config{
			Address: "a:1,b:2", Namespace: "ns", Group: "G", Username: "u", Password: "p", AccessKey: "ak", SecretKey: "sk",
			ContextPath: "/n", Scheme: "https", Timeout: 7 * time.Second, CacheDir: "/c", LogDir: "/l",
			TLS: constant.TLSConfig{Enable: true, CaFile: files.CA, CertFile: files.ClientCert, KeyFile: files.ClientKey},
		}},
		{"values as Secrets, ConfigMaps and --env-file leave them", map[string]string{EnvAddress: "http://a:1/nacos/\n", EnvNamespace: "ns\n", EnvGroup: "'G' ", EnvUsername: "u\r\n", EnvPassword: "\" p \"\n", EnvTimeout: "3 s"}, Config{}, Config{
			Address: "a:1", Scheme: "http", ContextPath: "/nacos", Namespace: "ns", Group: "G", Username: "u", Password: " p ", Timeout: 3 * time.Second,
		}},
		{"defaults stay", nil, Config{Address: "a:1", Group: "G"}, Config{Address: "a:1", Group: "G"}},
		{"an endpoint replaces an address", map[string]string{EnvEndpoint: "e:8080"}, Config{Address: "a:1"}, Config{Endpoint: "e:8080"}},
		{"an address replaces an endpoint", map[string]string{EnvAddress: "a:1"}, Config{Endpoint: "e:8080"}, Config{Address: "a:1"}},
		{"a CA file means TLS", map[string]string{EnvTLSCA: files.CA}, Config{Address: "a:1"}, Config{
			Address: "a:1", TLS: constant.TLSConfig{Enable: true, CaFile: files.CA},
		}},
		{"insecure means TLS", map[string]string{EnvTLSInsecure: "true"}, Config{Address: "a:1"}, Config{
			Address: "a:1", TLS: constant.TLSConfig{Enable: true, TrustAll: true},
		}},
		{"TLS off", map[string]string{EnvTLS: "false", EnvTLSCA: files.CA}, Config{Address: "a:1"}, Config{
			Address: "a:1", TLS: constant.TLSConfig{Appointed: true},
		}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			for name, value := range tt.env {
				t.Setenv(name, value)
			}
			got, err := ConfigFromEnv(tt.defaults)
			if err != nil {
				t.Fatal(err)
			}
			if got != tt.want {
				t.Errorf("got  %#v\nwant %#v", withAllFieldsPrinted(got), withAllFieldsPrinted(tt.want))
			}
		})
	}
}

// withAllFieldsPrinted prints all fields.
func withAllFieldsPrinted(c Config) any {
	type config Config
	return config(c)
}

func TestConfigErrorsNameTheKey(t *testing.T) {
	files := tlstest.New(t)
	other := tlstest.New(t)
	junk := filepath.Join(t.TempDir(), "junk.pem")
	if err := os.WriteFile(junk, []byte("junk"), 0o600); err != nil {
		t.Fatal(err)
	}
	tests := []struct {
		name string
		env  map[string]string
		want []string
	}{
		{"nothing", nil, []string{"Address", EnvAddress}},
		{"no host:port", map[string]string{EnvAddress: "a:x"}, []string{"Address (from " + EnvAddress, `"a:x" has an invalid port (the range is 1 to 65535): want host:port`}},
		{"endpoint with a scheme", map[string]string{EnvEndpoint: "http://e"}, []string{"Endpoint (from " + EnvEndpoint}},
		{"https without TLS in the address", map[string]string{EnvAddress: "https://a"}, []string{"Address (from " + EnvAddress, "TLS is not enabled"}},
		{"no duration", map[string]string{EnvAddress: "a:1", EnvTimeout: "3"}, []string{"Timeout (from " + EnvTimeout, `"3"`}},
		{"too short", map[string]string{EnvAddress: "a:1", EnvTimeout: "1us"}, []string{"Timeout (from " + EnvTimeout, "1µs"}},
		{"no bool", map[string]string{EnvAddress: "a:1", EnvTLS: "ture"}, []string{"TLS.Enable (from " + EnvTLS, `"ture"`, "did you mean true?"}},
		{"no CA file", map[string]string{EnvAddress: "a:1", EnvTLSCA: "/nowhere"}, []string{"TLS.CaFile (from " + EnvTLSCA, "/nowhere"}},
		{"no CA in it", map[string]string{EnvAddress: "a:1", EnvTLSCA: junk}, []string{"TLS.CaFile (from " + EnvTLSCA, junk}},
		{"no key", map[string]string{EnvAddress: "a:1", EnvTLSCA: files.CA, EnvTLSCert: files.ClientCert}, []string{"TLS.KeyFile"}},
		{"no PEM certificate", map[string]string{EnvAddress: "a:1", EnvTLSCA: files.CA, EnvTLSKey: files.ClientKey}, []string{"TLS.CertFile"}},
		{"another's key", map[string]string{EnvAddress: "a:1", EnvTLSCA: files.CA, EnvTLSCert: files.ClientCert, EnvTLSKey: other.ClientKey},
			[]string{"TLS.KeyFile (from " + EnvTLSKey, "private key does not match"}},
		{"CA and insecure", map[string]string{EnvAddress: "a:1", EnvTLSCA: files.CA, EnvTLSInsecure: "1"}, []string{"TLS.TrustAll (from " + EnvTLSInsecure}},
		{"a password to anybody", map[string]string{EnvAddress: "a:1", EnvTLS: "1", EnvUsername: "u", EnvPassword: "geheim"}, []string{"TLS.CaFile"}},
		{"a login in clear", map[string]string{EnvEndpoint: "e:1", EnvTLSCA: files.CA, EnvUsername: "u", EnvPassword: "geheim"}, []string{"Scheme"}},
		{"https without TLS", map[string]string{EnvAddress: "a:1", EnvScheme: "https"}, []string{"Scheme (from " + EnvScheme}},
		{"no scheme", map[string]string{EnvAddress: "a:1", EnvScheme: "ftp"}, []string{"Scheme (from " + EnvScheme, `"ftp"`}},
		{"no user", map[string]string{EnvAddress: "a:1", EnvPassword: "geheim"}, []string{"Username"}},
		{"no access key", map[string]string{EnvAddress: "a:1", EnvSecretKey: "geheim"}, []string{"AccessKey"}},
		{"no secret key", map[string]string{EnvAddress: "a:1", EnvAccessKey: "ak"}, []string{"SecretKey"}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			for name, value := range tt.env {
				t.Setenv(name, value)
			}
			_, err := ConfigFromEnv(Config{})
			if _, ok := errors.AsType[*ConfigError](err); !ok {
				t.Fatalf("error %v, want a ConfigError", err)
			}
			for _, want := range tt.want {
				if !strings.Contains(err.Error(), want) {
					t.Errorf("error %q, want %q in it", err, want)
				}
			}
			if strings.Contains(err.Error(), "geheim") {
				t.Errorf("error %q has a secret in it", err)
			}
		})
	}
}

func TestOpenNamesTheField(t *testing.T) {
	for want, cfg := range map[string]Config{
		"TLS.Enable":             {Address: "a:1", TLS: constant.TLSConfig{CaFile: "ca"}},
		"TLS.ServerNameOverride": {Address: "a:1", TLS: constant.TLSConfig{Enable: true, ServerNameOverride: "n"}},
		"TLS.CertFile":           {Address: "a:1", TLS: constant.TLSConfig{Enable: true, CertFile: "/nowhere", KeyFile: "/nowhere"}},
		"Timeout":                {Address: "a:1", Timeout: -1},
		"Address":                {},
	} {
		cfg.CacheDir = tempdir.New(t)
		_, err := Open(cfg)
		e, ok := errors.AsType[*ConfigError](err)
		if !ok || e.Field != want || e.Env != "" {
			t.Errorf("error %v, want one that names %s", err, want)
		}
	}
}

// If TLS is not set, the variables of nacos-sdk-go itself apply. They are validated too, because
// nacos-sdk-go would end the process on an error.
func TestVariablesOfNacosSDK(t *testing.T) {
	files := tlstest.New(t)
	t.Setenv("nacos_remote_client_rpc_tls_enable", "true")
	t.Setenv("nacos_remote_client_rpc_tls_trustCollectionChainPath", files.CA)
	c, err := Config{Address: "a:1"}.withDefaults()
	if err != nil || !c.TLS.Enable || c.TLS.CaFile != files.CA || c.Scheme != "http" {
		t.Errorf("got %#v, %v, want TLS on the gRPC port", withAllFieldsPrinted(c), err)
	}
	c, err = Config{Address: "a:1", TLS: constant.TLSConfig{Appointed: true}}.withDefaults()
	if err != nil || c.TLS.Enable {
		t.Errorf("got %#v, %v, want no TLS", withAllFieldsPrinted(c), err)
	}
	t.Setenv("nacos_remote_client_rpc_tls_certChainFile", "/nowhere")
	t.Setenv("nacos_remote_client_rpc_tls_certPrivateKey", "/nowhere")
	if _, err := Open(Config{Address: "a:1", CacheDir: tempdir.New(t)}); err == nil {
		t.Error("a key pair that is not there is accepted")
	}
}

func TestConfigPrintsNoSecrets(t *testing.T) {
	cfg := Config{Address: "a:1", Username: "u", Password: "geheim", AccessKey: "ak", SecretKey: "verborgen", CacheDir: tempdir.New(t), Logger: discardLogger()}
	n, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close(t.Context())
	var b bytes.Buffer
	for _, format := range []string{"%v", "%+v", "%#v", "%s", "%q"} {
		fmt.Fprintf(&b, format+"\n", cfg)
		fmt.Fprintf(&b, format+"\n", &cfg)
		fmt.Fprintf(&b, format+"\n", n)
		fmt.Fprintf(&b, format+"\n", []Config{cfg})
	}
	for _, h := range []slog.Handler{slog.NewTextHandler(&b, nil), slog.NewJSONHandler(&b, nil)} {
		slog.New(h).Info("x", "config", cfg, "address", &cfg, "nacos", n)
	}
	if err := json.NewEncoder(&b).Encode(map[string]any{"config": cfg, "list": []Config{cfg}}); err != nil {
		t.Fatal(err)
	}
	for _, secret := range []string{"geheim", "verborgen"} {
		if strings.Contains(b.String(), secret) {
			t.Errorf("printed %s: %s", secret, b.String())
		}
	}
	if !strings.Contains(b.String(), `address "a:1"`) {
		t.Errorf("printed %s, want the address in it", b.String())
	}
}
