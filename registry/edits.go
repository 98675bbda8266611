package registry

import (
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"
)

// Nacos prefers values from its console to those that the process registers, and stores them by
// address. It deletes them one minute after the instance has left. However, it never deletes them
// if the process had registered several instances in one request, as dubbo-go does in application
// mode. They would then override every later process at the address.
//
// If the registry has never shown a record as wanted, the edit is older than the process. The
// process then makes Nacos delete it.

// editExpiryDelay is how long Nacos keeps an edit after [naming.Client.ForgetEdits], with a margin.
const editExpiryDelay = 70 * time.Second

// staleEdits is the state of the edits that a process has found at its addresses.
type staleEdits struct {
	wasListedCorrectly bool      // the registry has shown the record as wanted: an operator has made later edits on purpose
	deleteRequestedAt  time.Time // time of the request to delete the edits
	isRewritten        bool      // the record was written again after the deletion
}

// recordComparison stores the result of a comparison with the registry.
func (e *staleEdits) recordComparison(same bool) { e.wasListedCorrectly = e.wasListedCorrectly || same }

// claimRewriteIfDue reports, only once, that Nacos has deleted the edits and the record must be written
// again. Nacos shows the process's values only after a new write.
func (e *staleEdits) claimRewriteIfDue(now time.Time) bool {
	if e.deleteRequestedAt.IsZero() || e.isRewritten || now.Sub(e.deleteRequestedAt) < editExpiryDelay {
		return false
	}
	e.isRewritten = true
	return true
}

// editDeleter is a [Reader] that can make the registry delete edits.
type editDeleter interface {
	ForgetEdits(group, service string, instances []model.Instance) error
}

// deleteStaleEdits makes the registry delete edits that are older than the process and override a
// record. It does so at most once per record.
func (n *Naming) deleteStaleEdits(reader *registryReader, r *record, want State) {
	forgetter, ok := reader.dedicatedReader.(editDeleter)
	n.mu.Lock()
	due := ok && r.batchParam != nil && r.driftDescription != "" && r.isDriftRepaired && r.isConfirmed && !r.edits.wasListedCorrectly && r.edits.deleteRequestedAt.IsZero()
	if due {
		r.edits.deleteRequestedAt = time.Now()
	}
	n.mu.Unlock()
	if !due {
		return
	}
	var instances []model.Instance
	for _, p := range r.params(n.id, want) {
		instances = append(instances, toInstance(p))
	}
	if err := forgetter.ForgetEdits(r.group, r.service, instances); err != nil {
		n.log.Warn("bluegreen: failed to delete an old registry edit that overrides this instance's registration", "service", r.service, "error", err)
		return
	}
	n.log.Info("bluegreen: an old registry edit overrides this instance's registration; Nacos will delete the edit in about a minute", "service", r.service)
}

func toInstance(p vo.RegisterInstanceParam) model.Instance {
	return model.Instance{Ip: p.Ip, Port: p.Port, ClusterName: p.ClusterName, Weight: p.Weight, Metadata: p.Metadata}
}
