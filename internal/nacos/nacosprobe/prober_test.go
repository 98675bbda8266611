package nacosprobe

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
)

// A Nacos that hangs still accepts connections, because its operating system does.
func TestExplainDetectsUnresponsiveServer(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	port := uint64(l.Addr().(*net.TCPAddr).Port)
	p := New(Target{Servers: []constant.ServerConfig{{IpAddr: "127.0.0.1", Port: port, GrpcPort: port}}})
	defer p.Close()
	cause := errors.New("client not connected, current status:STARTING")
	got := p.Explain(t.Context(), cause)
	if !errors.Is(got, cause) || !strings.Contains(got.Error(), "does not respond") {
		t.Errorf("got %q, want that the server does not respond", got)
	}
	if !naming.IsConnectionError(fmt.Errorf("register: %w", got)) {
		t.Errorf("%q is not recognised as a connection error", got)
	}
	if got := p.Explain(t.Context(), errors.New("status 500")).Error(); got != "status 500" {
		t.Errorf("another error is explained as %q", got)
	}
}
