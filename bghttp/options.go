package bghttp

import (
	"github.com/bluegreen-go/bluegreen/internal/hop"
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
func AsEntry() tracing.MiddlewareOption {
	return newPeerOption(func(c *hop.Config) { c.IsEntry = true })
}

// WithAssets is an option of [ListenAndServe]. It names the prefixes of paths whose files differ between
// versions, such as "/assets/". If the handler answers a GET or HEAD there with 404 during a release, the
// process asks the other colour, which needs the option too. New code is asked only while it has a share.
func WithAssets(prefixes ...string) tracing.MiddlewareOption {
	return newPeerOption(func(c *hop.Config) { c.Assets = append(c.Assets, prefixes...) })
}
