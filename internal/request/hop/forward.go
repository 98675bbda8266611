package hop

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// maxAttempts is the number of peers to which one request tries to connect.
const maxAttempts = 5

// Delivery says where a request goes.
type Delivery struct {
	Ticket Ticket
	Peers  []Peer
	User   User
	// Entry says when streams are cut off. Nil means never.
	Entry *Config
	// Accepts sees the response before the client does, and returns false to drop it. It may be nil.
	Accepts func(*http.Response) bool
}

// Result says how a hop has ended.
type Result struct {
	// IsSent means that a handler may have seen the request, that a part of its body is gone, or that its
	// context has ended. Otherwise the caller may serve it.
	IsSent bool
	// Status is that of the response; 0 if none was written.
	Status int
	// IsCutOff means that the response is incomplete. The caller must call [Abort].
	IsCutOff bool
	// HasPeerFailed means that the other colour is unreachable, or has broken the connection.
	HasPeerFailed bool
	// IsOutsideRelease means that a peer knows of no release.
	IsOutsideRelease bool
}

// Abort ends a handler so that the client notices an incomplete response.
func Abort() { panic(http.ErrAbortHandler) } //nolint:forbidigo // net/http has no other way

// Forward sends a request to a peer, and copies the response to w until ctx ends. It tries another peer only if
// the request was not written, or if the peer has replied that it did not run its handler.
func (l *Link) Forward(ctx context.Context, w http.ResponseWriter, r *http.Request, d Delivery) (result Result) {
	x := &exchange{link: l, ctx: ctx, w: w, r: r, delivery: d, client: *http.NewResponseController(w)}
	x.suspendDeadlines()
	defer x.resumeDeadlines()
	peers, haveAllFailed := d.Peers, true
	for i := 0; i < maxAttempts && len(peers) > 0 && ctx.Err() == nil; i++ {
		at := l.affinities.choose(d.User, peers)
		var refusal reply
		if result, refusal = x.attempt(peers[at]); result.IsSent {
			return result
		}
		if refusal == replyNoRelease {
			return Result{IsOutsideRelease: true}
		}
		haveAllFailed = haveAllFailed && result.HasPeerFailed
		if refusal != replyTime { // otherwise the next attempt has the peer's time
			peers = slices.Delete(slices.Clone(peers), at, at+1)
		}
	}
	return Result{IsSent: ctx.Err() != nil, HasPeerFailed: haveAllFailed && ctx.Err() == nil}
}

// exchange is one request with its response.
type exchange struct {
	link     *Link
	ctx      context.Context
	w        http.ResponseWriter // nil in a greeting
	client   http.ResponseController
	r        *http.Request
	delivery Delivery
	upload   upload
}

// attempt offers the request to one peer.
func (x *exchange) attempt(peer Peer) (Result, reply) {
	c, refusal, err := x.connect(endpoint{peer, x.r.ProtoMajor == 2})
	if c == nil {
		return Result{HasPeerFailed: isUnreachable(err)}, refusal
	}
	stop, isReusable := context.AfterFunc(x.ctx, c.close), false
	defer func() {
		if isUploaded := x.endUpload(c); stop() && isUploaded && isReusable {
			x.link.pool.put(c)
		} else {
			c.close()
		}
	}()
	res, err := x.roundTrip(c)
	if err != nil {
		return Result{IsSent: true, HasPeerFailed: x.isClientIntact()}, ""
	}
	if refusal = replyOf(res); refusal != "" {
		x.link.pool.closeIdle() // their greetings are outdated too
		return Result{IsSent: x.upload.hasBegun}, refusal
	}
	if x.delivery.Accepts != nil && !x.delivery.Accepts(res) {
		return Result{IsSent: true}, ""
	}
	x.link.affinities.remember(x.delivery.User, peer)
	if x.delivery.Entry != nil && (res.ContentLength < 0 || res.StatusCode == http.StatusSwitchingProtocols) { // it may never end
		stopLimit := x.limitStream(c)
		defer func() { isReusable = stopLimit() && isReusable }()
	}
	if !c.isHTTP2 && isTunnel(x.r, res) {
		return x.tunnel(c, res), ""
	}
	readErr, writeErr := x.copyResponse(c, res)
	isCutOff := readErr != nil || writeErr != nil
	isReusable = !isCutOff && !res.Close
	return Result{IsSent: true, Status: res.StatusCode, IsCutOff: isCutOff, HasPeerFailed: readErr != nil && x.isClientIntact()}, ""
}

// limitStream ends the exchange some time after the process has left its load balancer. stop returns false if
// that has happened.
func (x *exchange) limitStream(c *conn) (stop func() bool) {
	ctx, cancel := context.WithCancel(x.ctx)
	x.ctx = ctx
	entry, cutOff := x.delivery.Entry, make(chan struct{})
	keepOpen := context.AfterFunc(ctx, func() {
		defer close(cutOff)
		c.close()
		_ = x.client.SetWriteDeadline(time.Unix(1, 0)) // the client may have stopped reading
	})
	stopWaiting := context.AfterFunc(entry.Balanced(), func() { pause.For(ctx, entry.StreamGracePeriod); cancel() })
	return func() bool {
		defer cancel()
		stopWaiting()
		if keepOpen() {
			return true
		}
		<-cutOff
		return false
	}
}

func (x *exchange) isClientIntact() bool { return x.ctx.Err() == nil && !x.upload.hasFailed.Load() }

// isUnreachable reports whether the peer is the cause of a failed connection. Other causes are a lack of
// files or ports in this process, and a failed handshake.
func isUnreachable(err error) bool {
	causes := []error{syscall.ECONNREFUSED, syscall.ECONNRESET, syscall.EHOSTUNREACH, io.ErrUnexpectedEOF, context.DeadlineExceeded, os.ErrDeadlineExceeded}
	return slices.ContainsFunc(causes, func(cause error) bool { return errors.Is(err, cause) })
}

// connect returns a connection, or the reason why there is none. A new connection begins with a greeting,
// because a request with a body could not be sent again after a refusal.
func (x *exchange) connect(to endpoint) (*conn, reply, error) {
	if c := x.link.pool.take(to); c != nil {
		return c, "", nil
	}
	c, err := x.link.pool.dial(x.ctx, to)
	if err != nil {
		return nil, "", err
	}
	defer context.AfterFunc(x.ctx, c.close)()
	r := &http.Request{Method: http.MethodHead, Host: x.r.Host, URL: &url.URL{Path: "/"}, RequestURI: "/", Header: http.Header{}}
	res, err := (&exchange{link: x.link, ctx: x.ctx, r: r, delivery: x.delivery}).roundTrip(c)
	if err != nil {
		c.close()
		return nil, "", err
	}
	if replyOf(res) != replyReady {
		c.close()
		return nil, replyOf(res), nil
	}
	var clockOffset time.Duration
	if at, err := http.ParseTime(res.Header.Get("Date")); err == nil {
		clockOffset = at.Sub(x.link.now())
	}
	if res.Close {
		c.close()
		if c, err = x.link.pool.dial(x.ctx, to); err != nil {
			return nil, "", err
		}
	}
	c.clockOffset = clockOffset
	return c, "", nil
}

// roundTrip sends the request, and returns the final header of the response. The upload may still run then.
func (x *exchange) roundTrip(c *conn) (*http.Response, error) {
	e := newEnvelope(x.delivery.Ticket, x.r, x.link.now().Add(c.clockOffset))
	e.isGreeting = x.w == nil
	sealed := c.signer.seal(e, x.r)
	if c.isHTTP2 {
		return x.roundTripHTTP2(c, sealed)
	}
	return x.roundTripHTTP1(c, sealed)
}
