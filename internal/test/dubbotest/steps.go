package dubbotest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"time"

	"dubbo.apache.org/dubbo-go/v3/protocol/triple/triple_protocol"

	"github.com/bluegreen-go/bluegreen/tracing"
)

// special contains the state of the special steps in a plan.
type special struct {
	mu    sync.Mutex
	gate  chan struct{} // closed by release
	gated int           // calls that wait at the gate
	stale context.Context
	fails int
	late  []chan lateReply
}

type lateReply struct {
	reply string
	err   error
}

// step executes one part of a plan: a call, or a special step:
//
//	@lost(plan)   executes the plan without the context of the request
//	@stale(plan)  executes it with the context of the first request that used @stale
//	@later(plan)  starts a goroutine that executes it at Release
//	@held(plan)   like @later, and the goroutine holds the trail until it is done
//	@gate         waits for Release
//	@wait(ms)     waits for this time
//	@upto(ms)     waits for a random time up to this limit
//	@after(ms;p)  waits for this time and then executes the plan p
//	@fail(n)      fails the first n times
func (n *node) step(ctx context.Context, c planned) (string, error) {
	switch c.iface {
	case "@lost":
		return n.fanOut(context.Background(), c.arg)
	case "@stale":
		return n.fanOut(n.special.first(ctx), c.arg)
	case "@later":
		n.leave(ctx, c.arg, func() {})
	case "@held":
		n.leave(ctx, c.arg, tracing.FromContext(ctx).Hold())
	case "@gate":
		<-n.special.enterGate()
	case "@wait", "@upto", "@after":
		return n.wait(ctx, c)
	case "@fail":
		most, _ := strconv.Atoi(c.arg)
		if n.special.fail(most) {
			return "", triple_protocol.NewError(triple_protocol.CodeUnavailable, errors.New("failing as told"))
		}
	default:
		if strings.HasPrefix(c.iface, "@") {
			return "", fmt.Errorf("unknown word %q", c.iface)
		}
		return n.call(ctx, c.iface, c.arg)
	}
	return strings.TrimPrefix(c.iface, "@"), nil
}

// wait executes the steps that wait for some time.
func (n *node) wait(ctx context.Context, c planned) (string, error) {
	first, plan, _ := strings.Cut(c.arg, ";")
	ms, _ := strconv.Atoi(first)
	d := time.Duration(ms) * time.Millisecond
	if c.iface == "@upto" {
		d = rand.N(d + 1)
	}
	<-time.After(d)
	if c.iface == "@after" {
		return n.fanOut(ctx, plan)
	}
	return strings.TrimPrefix(c.iface, "@"), nil
}

// first returns the context of the first request that called it.
func (o *special) first(ctx context.Context) context.Context {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.stale == nil {
		o.stale = context.WithoutCancel(ctx)
	}
	return o.stale
}

// enterGate returns a channel that the next release closes.
func (o *special) enterGate() chan struct{} {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.gated++
	return o.gate
}

func (o *special) atGate() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.gated
}

// fail reports whether this is one of the first n calls.
func (o *special) fail(n int) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.fails++
	return o.fails <= n
}

// leave starts a goroutine that continues after the end of the request.
func (n *node) leave(ctx context.Context, plan string, release func()) {
	ctx = tracing.Detach(ctx)
	done := make(chan lateReply, 1)
	n.special.mu.Lock()
	gate := n.special.gate
	n.special.late = append(n.special.late, done)
	n.special.mu.Unlock()
	go func() {
		defer release()
		<-gate
		reply, err := n.fanOut(ctx, plan)
		done <- lateReply{reply, err}
	}()
}

// release opens the gate for all work that waits there now. It returns the results of the
// goroutines.
func (n *node) release(a *answer) {
	a.Replies, a.Errors = map[string]int{}, map[string]int{}
	n.special.mu.Lock()
	close(n.special.gate)
	n.special.gate, n.special.gated = make(chan struct{}), 0
	late := n.special.late
	n.special.late = nil
	n.special.mu.Unlock()
	for _, done := range late {
		a.count((<-done).unpack())
	}
}

func (r lateReply) unpack() (string, error) { return r.reply, r.err }
