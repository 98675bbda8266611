package rmq5

import (
	"context"
	"crypto/hmac"
	"crypto/sha1" //nolint:gosec // what proxies check
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"strings"
	"sync"
	"time"

	golang "github.com/apache/rocketmq-clients/golang/v5"
	header "github.com/apache/rocketmq-clients/golang/v5/metadata"
	"github.com/apache/rocketmq-clients/golang/v5/pkg/utils"
	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/resolver"
	"google.golang.org/grpc/resolver/manual"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

// callTimeout is the timeout for an answer of a proxy.
const callTimeout = 5 * time.Second

// pings replaces a connection that has died in silence. Proxies close connections that ping often, but a
// member gets the answer to a heartbeat before a ping is due.
var pings = keepalive.ClientParameters{Time: 2 * heartbeatInterval, Timeout: callTimeout}

// proxyPool contains the connections to proxies. It opens them on demand. Its methods may be called
// concurrently.
type proxyPool struct {
	config  Config
	account remoting.Account

	mu     sync.Mutex
	closed bool
	conns  map[string]*grpc.ClientConn
}

// clientFor returns a client for the proxy with the given endpoints. It uses any of the addresses that
// answers.
func (p *proxyPool) clientFor(endpoints *v2.Endpoints) (v2.MessagingServiceClient, error) {
	addresses := endpointAddresses(endpoints)
	name := strings.Join(addresses, ";")
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return nil, errors.New("the driver is closed")
	}
	if conn, ok := p.conns[name]; ok {
		return v2.NewMessagingServiceClient(conn), nil
	}
	conn, err := p.dial(addresses)
	if err != nil {
		return nil, fmt.Errorf("proxy %s: %w", name, err)
	}
	p.conns[name] = conn
	return v2.NewMessagingServiceClient(conn), nil
}

func (p *proxyPool) dial(addresses []string, options ...grpc.DialOption) (*grpc.ClientConn, error) {
	secure := insecure.NewCredentials()
	if p.config.TLS != nil {
		secure = credentials.NewTLS(p.config.TLS)
	}
	// The proxy limits the size of messages. The default limit of gRPC is below that of proxies.
	options = append(options, grpc.WithTransportCredentials(secure), grpc.WithKeepaliveParams(pings), grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(math.MaxInt32)))
	if len(addresses) == 1 {
		// A service config comes from a TXT record, and the resolver returns no address before that answer.
		return grpc.NewClient("dns:///"+addresses[0], append(options, grpc.WithDisableServiceConfig())...)
	}
	var state resolver.State
	for _, a := range addresses {
		state.Addresses = append(state.Addresses, resolver.Address{Addr: a})
	}
	list := manual.NewBuilderWithScheme("proxies")
	list.InitialState(state)
	return grpc.NewClient(list.Scheme()+":///", append(options, grpc.WithResolvers(list))...)
}

func endpointAddresses(endpoints *v2.Endpoints) (all []string) {
	for _, a := range endpoints.GetAddresses() {
		all = append(all, utils.ParseAddress(a))
	}
	return all
}

func (p *proxyPool) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	for _, conn := range p.conns {
		_ = conn.Close()
	}
	p.conns = nil
}

// withClientID returns a context for calls of the client with the ID.
func (p *proxyPool) withClientID(ctx context.Context, clientID string) context.Context {
	now := time.Now().UTC().Format("20060102T150405Z")
	pairs := []string{
		header.LanguageKey, header.LanguageValue, header.ProtocolKey, header.ProtocolValue, header.VersionKey, header.VersionValue,
		header.ClintID, clientID, header.NameSpace, p.config.Namespace, header.DateTime, now,
	}
	if c := p.account.Get(); c.AccessKey != "" {
		sign := hmac.New(sha1.New, []byte(c.SecretKey))
		_, _ = sign.Write([]byte(now))
		pairs = append(pairs, header.Authorization, fmt.Sprintf("%s %s=%s, %s=%s, %s=%s", header.EncryptHeader,
			header.Credential, c.AccessKey, header.SignedHeaders, header.DateTime, header.Signature, hex.EncodeToString(sign.Sum(nil))))
		if c.SecurityToken != "" {
			pairs = append(pairs, "x-mq-session-token", c.SecurityToken)
		}
	}
	return metadata.AppendToOutgoingContext(ctx, pairs...)
}

// response is implemented by all answers.
type response interface{ GetStatus() *v2.Status }

// checkStatus returns the answer, with an error if its status is not OK.
func checkStatus[A response](a A, err error) (A, error) {
	if err == nil {
		err = statusError(a.GetStatus())
	}
	return a, err
}

// statusError returns the error of a status, a *[golang.ErrRpcStatus], or nil if the status is OK.
func statusError(s *v2.Status) error {
	if s.GetCode() == v2.Code_OK {
		return nil
	}
	return &golang.ErrRpcStatus{Code: int32(s.GetCode()), Message: s.GetMessage()}
}

// isRefusal reports whether err is an answer of a proxy with one of the codes.
func isRefusal(err error, codes ...v2.Code) bool {
	refused, ok := errors.AsType[*golang.ErrRpcStatus](err)
	if !ok {
		return false
	}
	for _, c := range codes {
		if refused.Code == int32(c) {
			return true
		}
	}
	return false
}
