package registry

import (
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Nacos prefers values from its console to those that the process registers, and stores them by
// address. It deletes them one minute after the instance has left. The process makes Nacos delete
// two kinds of edits earlier:
//
//   - An edit that only repeats the registered values, as after "offline" and "online". It is invisible
//     until the rules change these values, and would then block the release.
//   - An edit that is older than the process. Nacos never deletes it if the previous process had
//     registered several instances in one request, as dubbo-go does in application mode.
//
// All other edits are the will of an operator, so the process only reports them.

// editExpiryDelay is how long Nacos keeps an edit after [naming.Client.ForgetEdits], with a margin.
const editExpiryDelay = 70 * time.Second

// maxEarlierStates limits the states that a record remembers while the registry shows none of them.
const maxEarlierStates = 16

// consoleEdits is what a process knows about the edits at the addresses of one record.
type consoleEdits struct {
	wasListedCorrectly bool      // the registry has shown the record as wanted, so an edit is not older than the process
	earlierStates      []State   // the enabled states that were replaced since the last correct listing
	isPersistent       bool      // a difference has remained after a repeated write
	deleteRequestedAt  time.Time // time of the request to delete the edits
	isRewritten        bool      // the record was written again after the deletion
}

// recordComparison stores the result of a comparison with the registry.
func (e *consoleEdits) recordComparison(isSame, wasRepaired bool) {
	if isSame {
		*e = consoleEdits{wasListedCorrectly: true}
		return
	}
	e.isPersistent = wasRepaired
}

// recordChange stores that a write has replaced a state. Such a write cancels a requested deletion.
func (e *consoleEdits) recordChange(replaced State) {
	e.deleteRequestedAt = time.Time{}
	e.isRewritten = false
	if replaced.Enabled && len(e.earlierStates) < maxEarlierStates && !slices.Contains(e.earlierStates, replaced) {
		e.earlierStates = append(e.earlierStates, replaced)
	}
}

// isBeingDeleted reports whether the process waits until Nacos has deleted the edits.
func (e *consoleEdits) isBeingDeleted() bool { return !e.deleteRequestedAt.IsZero() && !e.isRewritten }

// needsOperator reports whether an edit overrides the record, and the process does not remove it.
func (e *consoleEdits) needsOperator() bool { return e.isPersistent && !e.isBeingDeleted() }

// claimRewriteIfDue reports, only once, that Nacos has deleted the edits and the record must be written
// again. Nacos shows the process's values only after a new write.
func (e *consoleEdits) claimRewriteIfDue(now time.Time) bool {
	if !e.isBeingDeleted() || now.Sub(e.deleteRequestedAt) < editExpiryDelay {
		return false
	}
	e.isRewritten = true
	e.isPersistent = false // until the next comparison
	return true
}

// hasObsoleteEdit reports whether the registry's list differs from the wanted state only because of
// edits that the process may delete.
func (r *record) hasObsoleteEdit(id sdk.Identity, want State, shown []model.Instance) bool {
	if !r.edits.isPersistent {
		return false
	}
	if r.batchParam != nil && !r.edits.wasListedCorrectly {
		return true
	}
	for i, sent := range r.params(id, want) {
		isShown := func(earlier State) bool {
			withMetadata := r.params(id, earlier)[i]
			withoutMetadata := sent // an edit always fixes the weight, but need not contain metadata
			withoutMetadata.Weight = withMetadata.Weight
			return describeDrift(earlier, withMetadata, shown) == "" || describeDrift(earlier, withoutMetadata, shown) == ""
		}
		if describeDrift(want, sent, shown) != "" && !slices.ContainsFunc(r.edits.earlierStates, isShown) {
			return false
		}
	}
	return true
}

// editDeleter is a [Reader] that can make the registry delete edits.
type editDeleter interface {
	ForgetEdits(group, service string, instances []model.Instance) error
}

// deleteObsoleteEdits makes the registry delete the edits of a record if they are obsolete. It does so
// at most once for each wanted state, unless the request fails.
func (n *Naming) deleteObsoleteEdits(reader *registryReader, r *record, want State, shown []model.Instance) {
	deleter, ok := reader.dedicatedReader.(editDeleter)
	n.mu.Lock()
	isDue := ok && r.isConfirmed && r.sentState == want && r.edits.deleteRequestedAt.IsZero() && r.hasObsoleteEdit(n.id, want, shown)
	n.mu.Unlock()
	if !isDue {
		return
	}
	var instances []model.Instance
	for _, p := range r.params(n.id, want) {
		instances = append(instances, toInstance(p))
	}
	if err := deleter.ForgetEdits(r.group, r.service, instances); err != nil {
		n.log.Warn("bluegreen: failed to delete an old registry edit that overrides this instance's registration", "service", r.service, "error", err)
		return
	}
	n.mu.Lock()
	r.edits.deleteRequestedAt = time.Now()
	n.mu.Unlock()
	n.log.Info("bluegreen: an old registry edit overrides this instance's registration; Nacos will delete the edit in about a minute", "service", r.service)
}

// scheduleRewrite sets the timer to the time at which Nacos has deleted an edit, if it deletes any.
func (n *Naming) scheduleRewrite(timer *time.Timer) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, r := range n.records {
		if wait := editExpiryDelay - time.Since(r.edits.deleteRequestedAt); r.edits.isBeingDeleted() && wait > 0 {
			timer.Reset(wait)
		}
	}
}

func addressOf(p vo.RegisterInstanceParam) string {
	return net.JoinHostPort(p.Ip, strconv.FormatUint(p.Port, 10))
}

func toInstance(p vo.RegisterInstanceParam) model.Instance {
	return model.Instance{Ip: p.Ip, Port: p.Port, ClusterName: p.ClusterName, Weight: p.Weight, Metadata: p.Metadata}
}
