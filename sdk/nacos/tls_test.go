package nacos

import (
	"bytes"
	"log/slog"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tlstest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// tlsProxy adds TLS in front of a server and returns the address.
func tlsProxy(t *testing.T, srv *devstack.Server, files tlstest.Files, mutual bool) string {
	t.Helper()
	host, text, err := net.SplitHostPort(srv.Addr())
	if err != nil {
		t.Fatal(err)
	}
	port, err := strconv.Atoi(text)
	if err != nil {
		t.Fatal(err)
	}
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(tlstest.FrontNacos(t, files.Server(t, mutual), host, port)))
}

// logText may be read during logging.
type logText struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *logText) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *logText) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// The client reads and follows rules and writes reports over TLS and over mutual TLS.
func TestTLS(t *testing.T) {
	files := tlstest.New(t)
	own := constant.TLSConfig{Enable: true, CaFile: files.CA, CertFile: files.ClientCert, KeyFile: files.ClientKey}
	for _, tt := range []struct {
		name   string
		mutual bool
		tls    constant.TLSConfig
	}{
		{"CA", false, constant.TLSConfig{Enable: true, CaFile: files.CA}},
		{"mutual", true, own},
		{"insecure", false, constant.TLSConfig{Enable: true, TrustAll: true}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			srv := devstack.RunT(t)
			publishRules(t, srv, 1)
			cfg := testConfig(t, srv)
			cfg.Address, cfg.TLS = tlsProxy(t, srv, files, tt.mutual), tt.tls
			c := startClient(t, cfg, sdk.WithPollInterval(time.Second))
			eventually.True(t, "revision 1", func() bool { return revision(c) == 1 })
			publishRules(t, srv, 2)
			eventually.True(t, "revision 2", func() bool { return revision(c) == 2 })
			eventually.True(t, "a report", func() bool { return len(srv.Instances(sdk.Group, "agent.order")) > 0 })
			if l := c.Links(); l.Source.Err != nil || !strings.HasPrefix(l.Source.Location, cfg.Address) {
				t.Errorf("links %+v, want no error and the address", l)
			}
		})
	}
}

// If a connection fails, the log and the client's source state contain the address and the
// reason, and no rules are read.
func TestRefusedConnections(t *testing.T) {
	files, other := tlstest.New(t), tlstest.New(t)
	srv := devstack.RunT(t)
	publishRules(t, srv, 1)
	secured, mutual := tlsProxy(t, srv, files, false), tlsProxy(t, srv, files, true)
	for _, tt := range []struct {
		name, address string
		tls           constant.TLSConfig
		want          string
	}{
		{"wrong CA", secured, constant.TLSConfig{Enable: true, CaFile: other.CA}, "certificate signed by unknown authority"},
		{"no certificate", mutual, constant.TLSConfig{Enable: true, CaFile: files.CA}, "certificate required"},
		{"no TLS there", srv.Addr(), constant.TLSConfig{Enable: true, CaFile: files.CA}, "first record does not look like a TLS handshake"},
		{"nobody listens", "127.0.0.1:1", constant.TLSConfig{}, "connection refused"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			log := &logText{}
			cfg := testConfig(t, srv)
			cfg.Address, cfg.TLS, cfg.Logger = tt.address, tt.tls, slog.New(slog.NewTextHandler(log, nil))
			c := newClient(t, cfg)
			defer c.Shutdown(t.Context())
			eventually.True(t, "the source's error has a reason", func() bool {
				err := c.Links().Source.Err
				return err != nil && strings.Contains(err.Error(), tt.want)
			})
			if err := c.Links().Source.Err; !strings.Contains(err.Error(), tt.address) {
				t.Errorf("error %q, want the address %s in it", err, tt.address)
			}
			eventually.True(t, "the log says it", func() bool {
				for line := range strings.Lines(log.String()) {
					if strings.Contains(line, "the rules cannot be read") && strings.Contains(line, tt.want) && strings.Contains(line, tt.address) {
						return true
					}
				}
				return false
			})
			if got := c.Rules().Origin(); got == sdk.FromSource {
				t.Errorf("origin %v, want nothing read", got)
			}
		})
	}
}
