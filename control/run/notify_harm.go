package run

import (
	"fmt"
	"time"
)

// notifyHarm tells people that users fare worse than before, while the release continues. A stored change would
// interrupt its deployment.
func (n *notifier) notifyHarm(rec *Record, by, harm string) {
	if n.sender == nil {
		return
	}
	c := Change{Revision: rec.Revision, At: time.Now().UTC(), By: by, Input: inputHarm, Why: harm, Step: rec.Step().String(), Status: rec.State.Status}
	for _, m := range newNotifications(rec, c, "") {
		m.ID, m.IsHarm = m.ID+"/harm", true
		m.Next, m.Commands = fmt.Sprintf("find the cause; if it is this release, run \"bluegreen %s %s\"", Rollback, rec.Channel), string(Rollback)
		n.sender.Send(m)
	}
}

// inputHarm marks the change of such a message. No log has it.
const inputHarm Input = "harm"
