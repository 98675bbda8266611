package bghttp

import (
	"github.com/bluegreen-go/bluegreen/internal/request/hop"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// peerOption is an option that needs the other processes of the service. Outside of [ListenAndServe], the
// embedded option logs an error.
type peerOption struct {
	tracing.MiddlewareOption
	apply func(*hop.Config)
}

func newPeerOption(apply func(*hop.Config)) peerOption {
	return peerOption{tracing.WithPeers(&hop.Config{}), apply}
}

// AsEntry is an option of [ListenAndServe] for a server that clients from outside reach, and whose service
// belongs to a channel. The server does not trust the decisions in requests, unless another option says so.
//
// During a release, the process decides the colour of each request. If that is the other colour, it passes the
// request to a process of that colour, on the same port. The load balancer needs no weights, but it must drop
// a drained colour: the drain waits for that. On Kubernetes, the process serves for 5 s after SIGTERM.
//
// The gate health counts an unreachable process or a broken connection against the other colour. An answer that
// the process itself cuts counts against its own colour. Refused hops and the sender's own errors do not count.
// A hop with an invalid signature gets status 421.
//
// Handlers and clients see the same as without the SDK, also after a hop: RemoteAddr, TLS state, headers,
// trailers, streams, upgrades and HTTP/2. A request that makes the hop differs in these ways:
//
//   - After a panic, a crash or a write timeout before the answer, the client gets 502, not a broken connection.
//   - A process that is drained or stops closes the streams that it has passed on after 10 s. A stream is an
//     upgraded connection, or an unfinished answer without Content-Length. A drain waits for all other requests.
//   - If an answer begins during the upload, an HTTP/1 connection closes after that answer.
//   - A client that closes its sending side counts as disconnected, except after an upgrade.
//   - An upgrade to h2c is ignored.
//   - With HTTP/2, 100 Continue comes at once, and a handler can neither push nor close the client's connection.
//   - ConnContext and the local address describe the connection between the two processes.
func AsEntry() tracing.MiddlewareOption {
	return newPeerOption(func(c *hop.Config) { c.IsEntry = true })
}

// WithAssets is an option of [ListenAndServe]. It names the prefixes of paths whose files differ between
// versions, such as "/assets/". If the handler answers a GET or HEAD there with 404 during a release, the
// process asks the other colour, which needs the option too. New code is asked only while it has a share.
//
// Old code is asked until it is drained. In a release without a plan, `bluegreen activate --stable` names its
// colour. A 404 counts for the gate health only if both colours lack the file.
func WithAssets(prefixes ...string) tracing.MiddlewareOption {
	return newPeerOption(func(c *hop.Config) { c.Assets = append(c.Assets, prefixes...) })
}
