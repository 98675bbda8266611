// Package nacosprobe finds out why a Nacos server is unavailable. nacos-sdk-go returns "client not
// connected" for every reason, and writes the response to a failed login only to its own log.
package nacosprobe

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/internal/nacos/auth"
	"github.com/bluegreen-go/bluegreen/internal/nacos/nacostls"
	"github.com/bluegreen-go/bluegreen/internal/system/network"
)

// Target describes the servers to check. One working server is enough.
type Target struct {
	Servers            []constant.ServerConfig
	TLS                constant.TLSConfig
	Username, Password string // Username "": no login
}

const (
	grpcPortOffset  = 1000
	tlsAlertTimeout = 300 * time.Millisecond // time for a server to refuse the client's certificate
)

// diagnose connects to the servers like a client and logs in. It returns the errors with the addresses
// if no server works, and nil otherwise. The error contains no secrets.
func diagnose(ctx context.Context, t Target) error {
	var config *tls.Config
	if t.TLS.Enable {
		var err error
		if config, err = nacostls.Client(t.TLS); err != nil {
			return err
		}
	}
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: config}}
	errs := make([]error, len(t.Servers))
	var wg sync.WaitGroup
	for i, s := range t.Servers {
		wg.Go(func() {
			errs[i] = dialGRPC(ctx, s, config)
			if errs[i] == nil && t.Username != "" {
				_, errs[i] = auth.Login(ctx, client, s, t.Username, t.Password)
			}
		})
	}
	wg.Wait()
	for _, err := range errs {
		if err == nil {
			return nil
		}
	}
	return errors.Join(errs...)
}

// dialGRPC connects to the gRPC port of a server, and explains a server that has only its HTTP port.
func dialGRPC(ctx context.Context, s constant.ServerConfig, config *tls.Config) error {
	err := dial(ctx, grpcAddress(s), config)
	if errors.Is(err, syscall.ECONNREFUSED) && dial(ctx, hostPort(s.IpAddr, s.Port), nil) == nil {
		return textGRPCPortClosed.NewError(err)
	}
	return err
}

func grpcAddress(s constant.ServerConfig) string {
	port := s.GrpcPort
	if port == 0 {
		port = s.Port + grpcPortOffset
	}
	return hostPort(s.IpAddr, port)
}

// hostPort joins host and port. host may already have brackets.
func hostPort(host string, port uint64) string {
	return net.JoinHostPort(strings.Trim(host, "[]"), strconv.FormatUint(port, 10))
}

// dial opens a connection like gRPC.
func dial(ctx context.Context, address string, config *tls.Config) error {
	conn, err := network.Dial(ctx, address)
	if err != nil {
		return fmt.Errorf("%s: %w", address, stripAddresses(err))
	}
	defer func() { _ = conn.Close() }()
	if config == nil {
		return nil
	}
	config = config.Clone()
	config.NextProtos = []string{"h2"}
	config.ServerName, _, _ = net.SplitHostPort(address)
	secured := tls.Client(conn, config)
	if err := secured.HandshakeContext(ctx); err != nil {
		return fmt.Errorf("%s: TLS: %w", address, stripAddresses(err))
	}
	// With TLS 1.3, a server refuses the client's certificate only after the handshake.
	if err := secured.SetReadDeadline(time.Now().Add(tlsAlertTimeout)); err != nil {
		return err
	}
	if _, err := secured.Read(make([]byte, 1)); err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
		return fmt.Errorf("%s: TLS: %w", address, stripAddresses(err))
	}
	return nil
}

// stripAddresses removes the addresses from a network error, because the local address differs in each
// attempt.
func stripAddresses(err error) error {
	if e, ok := errors.AsType[*net.OpError](err); ok && e.Err != nil {
		return e.Err
	}
	return err
}
