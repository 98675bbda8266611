package world

import (
	"context"
	"errors"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	receiptPercent = 5 // of the calls
	maxReceiptTime = 12 * time.Second
)

// The keys of [Result.Work] for receipts.
const (
	receiptDone = "receipt"
	receiptCut  = "cut receipt" // by a stop or a deployment, not by a crash or the deadline of an abort
)

const uncut = "restart has cut work"

// receipts is work that outlives its request. The gateway and the last service start it with the method Go of their app.
type receipts struct{ world *world }

func newReceipts(w *world) workload { return receipts{w} }

func (receipts) planLines(string) string { return "" }

func (r receipts) start(p *process) error {
	if w := r.world; p.host.service == gateway || p.host.service == w.lastService() {
		p.onCall = append(p.onCall, func(ctx context.Context) {
			if w.random.happens(receiptPercent) {
				p.Go(ctx, "receipt", p.writeReceipt)
			}
		})
	}
	return nil
}

// writeReceipt takes some seconds. In the gateway it calls a service at its start and at its end, and the judge takes
// both calls for one request.
func (p *process) writeReceipt(work context.Context) {
	w := p.world
	ctx, cancel := context.WithCancel(work)
	defer cancel()
	defer context.AfterFunc(p.ctx, cancel)()
	r := &request{}
	callOrder := func() {
		if p.host.service == gateway {
			p.send(ctx, &call{request: r, service: allServices[0]}, p.callers[allServices[0]], callTimeout)
		}
	}
	callOrder()
	switch {
	case pause.For(ctx, w.random.between(time.Second, maxReceiptTime)):
		callOrder()
		w.judge.onReceipt(p, receiptDone)
	case !p.hasCrashed.Load() && w.ctx.Err() == nil && !errors.Is(context.Cause(work), sdk.ErrWithdrawn):
		w.judge.onReceipt(p, receiptCut)
	}
}

// onReceipt counts the end of a receipt. Without a fault, each one ends, and before the certificate of its colour.
func (j *judge) onReceipt(p *process, end string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.counts.Work[end]++
	switch color := p.host.color; {
	case !j.isOrderly():
	case end == receiptCut:
		j.breaks(uncut, "%v has ended during a receipt", p)
	case color != sdk.Neutral && j.isDrained(color) && !j.hasTurnedBack.Load():
		j.breaks(silent, "a receipt has still run on %v", p)
	}
}

func (r receipts) judgeEnd() {
	j := &r.world.judge
	j.mu.Lock()
	defer j.mu.Unlock()
	r.world.logf("%d receipts have ended, and restarts have cut %d", j.counts.Work[receiptDone], j.counts.Work[receiptCut])
}
