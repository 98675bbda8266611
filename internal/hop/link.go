package hop

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/attemptbody"
)

const (
	connectTimeout = 2 * time.Second // allows one repeated SYN
	maxIdleTime    = 30 * time.Second
	maxIdleConns   = 256 // for each peer
)

// Link connects one server with its peers. Its methods may be called concurrently.
type Link struct {
	// Secret is the value that peers need in [Peer.Secret].
	Secret string

	scheme                    string
	readTimeout, writeTimeout time.Duration
	http1, http2              *http.Transport
}

// NewLink prepares a server for hops. Call it before the server starts. It assumes that the peers have
// the same protocols and timeouts.
func NewLink(server *http.Server) (l *Link, err error) {
	l = &Link{Secret: rand.Text(), scheme: "http", readTimeout: server.ReadTimeout, writeTimeout: server.WriteTimeout}
	idle := maxIdleTime
	if limit := cmp.Or(server.IdleTimeout, server.ReadTimeout); limit > 0 {
		idle = min(idle, limit/2) // a request would fail on a connection that the peer is closing
	}
	l.http1, l.http2 = newTransport("http/1.1", idle), newTransport("h2", idle)
	if server.TLSConfig != nil {
		l.scheme = "https"
		server.TLSConfig, err = withPeerTLS(server.TLSConfig, l.Secret)
	}
	return l, err
}

type secretKey struct{}

func newTransport(protocol string, idle time.Duration) *http.Transport {
	dialer := &net.Dialer{Timeout: connectTimeout}
	t := &http.Transport{
		DialContext: dialer.DialContext, Protocols: new(http.Protocols), DisableCompression: true,
		MaxIdleConnsPerHost: maxIdleConns, IdleConnTimeout: idle, ExpectContinueTimeout: time.Second,
	}
	t.Protocols.SetHTTP1(protocol != "h2")
	t.Protocols.SetHTTP2(protocol == "h2")
	t.Protocols.SetUnencryptedHTTP2(protocol == "h2")
	t.DialTLSContext = func(ctx context.Context, network, address string) (conn net.Conn, err error) {
		secret, _ := ctx.Value(secretKey{}).(string)
		config, err := peerTLS(secret, protocol)
		if err == nil {
			conn, err = (&tls.Dialer{NetDialer: dialer, Config: config}).DialContext(ctx, network, address)
		}
		if err != nil {
			return nil, &net.OpError{Op: "dial", Net: network, Err: err}
		}
		return conn, nil
	}
	return t
}

// Close closes the idle connections to peers.
func (l *Link) Close() {
	l.http1.CloseIdleConnections()
	l.http2.CloseIdleConnections()
}

// ErrNoPeer means that no peer has taken the request. Its body is unread, and no response is written.
var ErrNoPeer = errors.New("no process of the other colour accepts the request")

// delivery sends one request to the first peer that takes it.
type delivery struct {
	link   *Link
	from   *http.Request // as the client has sent it
	ticket Ticket
	peers  []Peer
}

// RoundTrip implements [http.RoundTripper].
func (d delivery) RoundTrip(r *http.Request) (*http.Response, error) {
	transport := d.link.http1
	if d.from.ProtoMajor == 2 { // gRPC needs it
		transport = d.link.http2
	}
	for _, peer := range d.peers {
		attempt := r.Clone(context.WithValue(r.Context(), secretKey{}, peer.Secret))
		attempt.URL.Scheme, attempt.URL.Host = d.link.scheme, peer.Address
		attempt.Trailer = d.from.Trailer // the server fills this map at the end of the body
		attempt.Header.Set(header, seal(peer.Secret, d.ticket, d.from))
		body := attemptbody.Lend(attempt)
		res, err := transport.RoundTrip(attempt)
		if err == nil && res.StatusCode == http.StatusMisdirectedRequest && res.Header[header] != nil {
			_ = res.Body.Close()
			res, err = nil, errSignature
		}
		if !attemptbody.IsDialError(err) && !errors.Is(err, errSignature) || r.Context().Err() != nil || !body.Withdraw() {
			body.Commit()
			return res, err
		}
	}
	return nil, ErrNoPeer
}
