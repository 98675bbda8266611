package mq

import (
	"cmp"
	"sync"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// maxMessageIDBytes limits a message ID in a report. The producer chooses the ID.
const maxMessageIDBytes = 64

// referralCount counts the messages that one subscriber has handled for the code that the other colour runs now.
type referralCount struct {
	mu        sync.Mutex
	referrals inventory.Referrals
}

// CountReferral records that this process has handled a delivery at its first attempt, after the new code had failed
// it repeatedly. The release then asks an operator before it drains the old code.
func (c *Calls) CountReferral(d Delivery) {
	if !servesNextToNewCode(c.client.Rules(), c.client.Identity().Caller()) {
		return
	}
	c.client.Logger().Warn("bluegreen: handled a message that has failed repeatedly on the other colour", "group", c.group, "topic", d.Topic, "message", d.ID)
	n := referralsOf(c.client, c.baseGroup)
	n.mu.Lock()
	n.referrals.Messages += int64(d.Messages)
	n.referrals.FirstID = cmp.Or(n.referrals.FirstID, d.ID[:min(len(d.ID), maxMessageIDBytes)])
	n.mu.Unlock()
	c.client.Recheck()
}

// servesNextToNewCode reports whether the process has the stable colour of a release, and the other colour is not out.
func servesNextToNewCode(rules *sdk.Rules, self sdk.Caller) bool {
	ch := processActiveChannel(rules, self)
	return ch != nil && ch.Release.Stable == self.Color && ch.StageOf(self.Color.Other()) != sdk.Out
}

// currentReferrals returns the referrals for the report. It forgets them while the other colour is out, because that
// colour then gets other code. Each change of the rules causes a call.
func (r *Runner) currentReferrals() inventory.Referrals {
	r.referrals.mu.Lock()
	defer r.referrals.mu.Unlock()
	if !servesNextToNewCode(r.client.Rules(), r.localCaller()) {
		r.referrals.referrals = inventory.Referrals{}
	}
	return r.referrals.referrals
}
