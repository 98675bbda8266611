package main

import (
	"context"
	"net"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/internal/test/tlstest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// resolveTarget runs a command line and returns the target that it would connect to.
func resolveTarget(t *testing.T, line string) (target connect.Target, code int, stderr string) {
	t.Helper()
	var out, errs strings.Builder
	code = cli.Run(t.Context(), cli.Environment{Out: &out, Err: &errs, Connect: func(_ context.Context, got connect.Target) (*connect.Connection, error) {
		target = got
		return nil, exit.Usagef("not connected")
	}}, strings.Fields("lint "+line))
	return target, code, errs.String()
}

func TestNacosConfigFromFlagsAndEnvironment(t *testing.T) {
	files := tlstest.New(t)
	tests := []struct {
		name, line string
		env        map[string]string
		want       nacos.Config
	}{
		{"nothing", "", nil, nacos.Config{Address: "127.0.0.1:8848"}},
		{"environment", "", map[string]string{
			nacos.EnvAddress: "a:1", nacos.EnvNamespace: "ns", nacos.EnvGroup: "G", nacos.EnvUsername: "u", nacos.EnvPassword: "p",
			nacos.EnvAccessKey: "ak", nacos.EnvSecretKey: "sk", nacos.EnvTLSCA: files.CA, nacos.EnvTimeout: "7s",
		}, nacos.Config{
			Address: "a:1", Namespace: "ns", Group: "G", Username: "u", Password: "p", AccessKey: "ak", SecretKey: "sk",
			TLS: constant.TLSConfig{Enable: true, CaFile: files.CA}, Timeout: 7 * time.Second,
		}},
		{"flags", "--nacos a:1 --namespace ns --group G --user u --password p --access-key ak --secret-key sk --tls-ca " + files.CA +
			" --tls-cert " + files.ClientCert + " --tls-key " + files.ClientKey, nil, nacos.Config{
			Address: "a:1", Namespace: "ns", Group: "G", Username: "u", Password: "p", AccessKey: "ak", SecretKey: "sk",
			TLS: constant.TLSConfig{Enable: true, CaFile: files.CA, CertFile: files.ClientCert, KeyFile: files.ClientKey},
		}},
		{"flags win", "--nacos b:2 --namespace= --tls-insecure=false --tls", map[string]string{
			nacos.EnvAddress: "a:1", nacos.EnvNamespace: "ns", nacos.EnvGroup: "G", nacos.EnvTLSInsecure: "true",
		}, nacos.Config{Address: "b:2", Group: "G", TLS: constant.TLSConfig{Enable: true}}},
		{"an endpoint replaces an address", "--endpoint e:1", map[string]string{nacos.EnvAddress: "a:1"}, nacos.Config{Endpoint: "e:1"}},
		{"an address replaces an endpoint", "--nacos a:1", map[string]string{nacos.EnvEndpoint: "e:1"}, nacos.Config{Address: "a:1"}},
		{"no TLS", "--tls=false", map[string]string{nacos.EnvTLSCA: files.CA}, nacos.Config{
			Address: "127.0.0.1:8848", TLS: constant.TLSConfig{Appointed: true},
		}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			for name, value := range tt.env {
				t.Setenv(name, value)
			}
			got, _, errs := resolveTarget(t, tt.line)
			type plain nacos.Config // prints all fields
			if got.Nacos != tt.want {
				t.Errorf("got  %+v\nwant %+v\n%s", plain(got.Nacos), plain(tt.want), errs)
			}
			if got.RegistryConfig() != got.Nacos || got.RegistryGroup != constant.DEFAULT_GROUP {
				t.Errorf("registry %+v in %s, want that of the rules", plain(got.RegistryConfig()), got.RegistryGroup)
			}
		})
	}
}

func TestRegistryConfigFromFlags(t *testing.T) {
	t.Setenv(nacos.EnvNamespace, "rules")
	got, _, _ := resolveTarget(t, "--nacos a:1 --user u --password p --registry b:2 --registry-namespace ns --registry-group G")
	c := got.RegistryConfig()
	if c.Address != "b:2" || c.Namespace != "ns" || c.Username != "u" || c.Password != "p" || got.RegistryGroup != "G" {
		t.Errorf("registry %v in %s, want b:2 in ns and G for the same user", c, got.RegistryGroup)
	}
	if got.Nacos.Address != "a:1" || got.Nacos.Namespace != "rules" {
		t.Errorf("rules %v, want a:1 in rules", got.Nacos)
	}
}

func TestRegistryNamespaceFromEnvironment(t *testing.T) {
	t.Setenv(nacos.EnvNamespace, "rules")
	t.Setenv("BLUE_GREEN_REGISTRY_NAMESPACE", "public\n")
	for flags, want := range map[string]string{"": "public", "--registry-namespace other": "other", "--registry-namespace=": "rules"} {
		got, _, _ := resolveTarget(t, flags)
		if got.RegistryConfig().Namespace != want || got.Nacos.Namespace != "rules" {
			t.Errorf("%q: got the registry in %q and the rules in %q, want %q and rules", flags, got.RegistryConfig().Namespace, got.Nacos.Namespace, want)
		}
	}
}

func TestConfigErrorsNameFlagOrVariable(t *testing.T) {
	for line, want := range map[string]string{
		"--tls-ca /nowhere":           "TLS.CaFile (from --tls-ca)",
		"--nacos a:x":                 "Address (from --nacos)",
		"":                            "Scheme (from " + nacos.EnvScheme + ")",
		"--tls=maybe":                 `invalid argument "maybe" for "--tls" flag`,
		"--tls-ca /nowhere --tls-key": "flag needs an argument",
	} {
		t.Run(line, func(t *testing.T) {
			if line == "" {
				t.Setenv(nacos.EnvScheme, "ftp")
			}
			if _, code, errs := resolveTarget(t, line); code != exit.Usage || !strings.Contains(errs, want) {
				t.Errorf("exit %d: %s, want %q", code, errs, want)
			}
		})
	}
	t.Setenv(nacos.EnvScheme, "ftp")
	if code, out := runCommandLine(t, "version"); code != exit.OK {
		t.Errorf("version: exit %d with a broken environment: %s", code, out)
	}
}

func runCommandLine(t *testing.T, line string) (int, string) {
	t.Helper()
	var out strings.Builder
	code := cli.Run(t.Context(), cli.Environment{Out: &out, Err: &out}, strings.Fields(line))
	return code, out.String()
}

// TestConnectsWithTLS connects to the rules and the registry over TLS, configured by flags and variables.
func TestConnectsWithTLS(t *testing.T) {
	tier.Processes(t)
	runInOwnProcess(t, testConnectsWithTLS)
}

func testConnectsWithTLS(t *testing.T) {
	srv, files, other := devstack.RunT(t), tlstest.New(t), tlstest.New(t)
	host, port, err := net.SplitHostPort(srv.Addr())
	if err != nil {
		t.Fatal(err)
	}
	n, err := strconv.Atoi(port)
	if err != nil {
		t.Fatal(err)
	}
	front := "127.0.0.1:" + strconv.Itoa(tlstest.FrontNacos(t, files.Server(t, true), host, n))
	registerInstance(t, srv.Addr(), "order", map[string]string{"bg.service": "order", "bg.color": "green"})
	startProcess(t, srv.Addr(), "gateway", sdk.Neutral)
	eventually.True(t, "the gateway reports", func() bool { return len(srv.Instances(sdk.Group, "agent.gateway")) > 0 })
	mutual := " --nacos " + front + " --tls-cert " + files.ClientCert + " --tls-key " + files.ClientKey
	t.Setenv(nacos.EnvTLSCA, files.CA)
	if code, out := runCommandLine(t, "channel create checkout --services order"+mutual); code != exit.OK {
		t.Fatalf("exit %d: %s", code, out)
	}
	if code, out := runCommandLine(t, "explain --from gateway --to order --text #1~checkout:b:2"+mutual); code != exit.OK || !strings.Contains(out, "10.0.0.9:20000") {
		t.Errorf("explain: exit %d: %s", code, out)
	}
	if code, out := runCommandLine(t, "channel list --tls-ca "+other.CA+mutual); code != exit.Failed || !strings.Contains(out, "certificate signed by unknown authority") || !strings.Contains(out, front) {
		t.Errorf("another CA: exit %d: %s, want the reason and the address", code, out)
	}
}
