package nacos

import (
	"bytes"
	"log/slog"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/internal/test/tempdir"
	"github.com/bluegreen-go/bluegreen/internal/test/tlstest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func formatUint(n uint64) string { return strconv.FormatUint(n, 10) }

func discardLogger() *slog.Logger { return slog.New(slog.DiscardHandler) }

func contains(err error, text string) bool { return strings.Contains(err.Error(), text) }

func TestParseServers(t *testing.T) {
	tests := []struct {
		address string
		want    string // host:port:grpcPort of each
	}{
		{"127.0.0.1:8848", "127.0.0.1:8848:9848"},
		{"nacos", "nacos:8848:9848"},
		{"a:1, b:2", "a:1:1001 b:2:1002"},
		{"[::1]:8848", "[::1]:8848:9848"},
		{"", ""},
		{"http://a:8848/", "a:8848:9848"},
		{"nacos://a:1/nacos", "a:1:1001"},
		{" a:1;b:2;\n", "a:1:1001 b:2:1002"},
		{"a:1,,b:1", "a:1:1001 b:1:1001"},
	}
	for _, tt := range tests {
		servers, err := Config{Address: tt.address}.parseServers()
		if err != nil {
			t.Errorf("%q: %v", tt.address, err)
		}
		var got []string
		for _, s := range servers {
			got = append(got, s.IpAddr+":"+formatUint(s.Port)+":"+formatUint(s.GrpcPort))
		}
		if strings.Join(got, " ") != tt.want {
			t.Errorf("%q: %v, want %s", tt.address, got, tt.want)
		}
	}
	for _, address := range []string{"https://a:8848", "ftp://a", "a/b", "a:0", "a:65000", "a:x", "a:", ":8848", "a b:1"} {
		if _, err := Open(Config{Address: address, CacheDir: tempdir.New(t)}); err == nil {
			t.Errorf("address %q is accepted", address)
		}
	}
}

func TestConfigPassesThrough(t *testing.T) {
	ca := tlstest.New(t).CA
	cfg, err := Config{
		Endpoint: "acm:8080", Namespace: "public", Username: "u", Password: "p", AccessKey: "a", SecretKey: "s",
		ContextPath: "n", Scheme: "http", TLS: constant.TLSConfig{Enable: true, CaFile: ca},
	}.withDefaults()
	if err != nil {
		t.Fatal(err)
	}
	if cfg.Group != sdk.Group || cfg.Timeout != DefaultTimeout || cfg.Logger == nil {
		t.Errorf("defaults are missing in %+v", cfg)
	}
	got := cfg.clientConfig("dir")
	if got.NamespaceId != "" || got.Endpoint != "acm:8080" || got.Username != "u" || got.Password != "p" ||
		got.AccessKey != "a" || got.SecretKey != "s" || got.ContextPath != "/n" || got.CacheDir != "dir" ||
		got.TLSCfg.CaFile != ca || !got.TLSCfg.Enable || !got.TLSCfg.Appointed {
		t.Errorf("client configuration %+v", got)
	}
	if !got.DisableUseSnapShot || !got.NotLoadCacheAtStart {
		t.Error("answers may come from files")
	}
	if _, err := (Config{Address: "a", Timeout: -1}).withDefaults(); err == nil {
		t.Error("a negative timeout is accepted")
	}
}

func TestLibraryLoggerForwardsWarnings(t *testing.T) {
	var b bytes.Buffer
	log := slog.New(slog.NewTextHandler(&b, &slog.HandlerOptions{Level: slog.LevelDebug}))
	w := newLibraryLogger(Config{Logger: log, Password: "geheim", SecretKey: "verborgen"})
	w.Debug("a")
	w.Debugf("%s", "a")
	w.Info("a")
	w.Infof("%s", "a")
	if b.Len() != 0 || w.Close() != nil {
		t.Errorf("logged %q", b.String())
	}
	w.Warn("one")
	w.Warnf("%d", 2)
	w.Error("three")
	w.Errorf("%d", 4)
	for _, want := range []string{"nacos: one", "nacos: 2", "nacos: three", "nacos: 4"} {
		if !strings.Contains(b.String(), want) {
			t.Errorf("logged %q, want %q in it", b.String(), want)
		}
	}
	w.Error("three")
	if n := strings.Count(b.String(), "three"); n != 1 {
		t.Errorf("said %d times within a minute, want once", n)
	}
	for _, at := range []string{"0x2a45833fcfc0", "0x2a45834b1a00"} {
		w.Errorf("code=&{Response:%s}", at)
	}
	if n := strings.Count(b.String(), "Response:"); n != 1 {
		t.Errorf("the same with another pointer is said %d times within a minute, want once", n)
	}
	w.Errorf("%s received error event, isRunning:false, isAbandon=false", "connectionId 17")
	w.Error("get config from server error:ConfigQueryRequest is limited")
	for _, line := range strings.Split(strings.TrimSpace(b.String()), "\n")[5:] {
		if !strings.Contains(line, "level=DEBUG") {
			t.Errorf("a healthy process logs %s", line)
		}
	}
	w.Errorf("params:<%s>", `{"accessToken":"ey.jwt","password":"geheim","sk":"verborgen"}`)
	for _, secret := range []string{"ey.jwt", "geheim", "verborgen"} {
		if strings.Contains(b.String(), secret) {
			t.Errorf("logged %q, with the secret %s", b.String(), secret)
		}
	}
}

// A message that is logged again after a minute does not make the others count as new, also when as
// many messages are remembered as possible.
func TestLibraryLoggerKeepsDeduplicatingWhenFull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newLibraryLogger(Config{Logger: discardLogger()})
		w.shouldLog("first")
		<-time.After(minLogRepeatInterval / 2)
		for i := range maxRememberedMessages - 1 {
			w.shouldLog(strconv.Itoa(i))
		}
		<-time.After(minLogRepeatInterval / 2)
		if !w.shouldLog("first") {
			t.Error("the first message is not logged again after a minute")
		}
		if w.shouldLog("0") {
			t.Error("another message is logged twice within a minute")
		}
		if !w.shouldLog("new") || len(w.lastLoggedAt) > maxRememberedMessages {
			t.Errorf("a new message is not logged, or %d are remembered", len(w.lastLoggedAt))
		}
	})
}

func TestClientParam(t *testing.T) {
	p, err := Config{Address: "a:1,b", Namespace: "ns", Username: "u", Password: "p"}.ClientParam("dir")
	if err != nil {
		t.Fatal(err)
	}
	if len(p.ServerConfigs) != 2 || p.ServerConfigs[1].Port != defaultPort || p.ClientConfig.NamespaceId != "ns" || p.ClientConfig.CacheDir != "dir" {
		t.Errorf("got %+v for %+v", p.ClientConfig, p.ServerConfigs)
	}
	for _, c := range []Config{{}, {Address: "ftp://a"}} {
		if _, err := c.ClientParam("dir"); err == nil {
			t.Errorf("%v is accepted", c)
		}
	}
}

// An outage adds no warnings of nacos-sdk-go. At level debug, its retries are one line without a stack
// trace.
func TestOutageLogsNoLibraryWarnings(t *testing.T) {
	var b bytes.Buffer
	w := newLibraryLogger(Config{Logger: slog.New(slog.NewTextHandler(&b, &slog.HandlerOptions{Level: slog.LevelDebug}))})
	for i := range 100 {
		w.Errorf("Send request fail, request=BatchInstanceRequest, body={\"seq\":%d}, retryTimes=%d, error=client not connected\nrpc.Request\n\trpc_client.go:1\n", i, i%3)
		w.Errorf("login in err:Post \"http://nacos\": read tcp 10.0.0.1:%d->10.0.0.2:8848: read: connection reset by peer", 40000+i)
		w.Errorf("connectionId %d request stream error, switch server, error=EOF", i)
	}
	if got := b.String(); strings.Count(got, "\n") != 3 || strings.Count(got, "level=DEBUG") != 3 || strings.Contains(got, "rpc_client.go") {
		t.Errorf("got\n%s\nwant three lines at level debug", got)
	}
}
