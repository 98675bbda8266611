package journey

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
)

// restartRows returns the journeys in which dubbo-go processes get SIGTERM while they serve.
func restartRows() []Row {
	return []Row{
		{Name: "restarts/by interface", Chain: recordingChain(script.ByInterface), Steps: restartUnderLoad, IsShort: true},
		{Name: "restarts/by application", Chain: recordingChain(script.ByApplication), Steps: restartUnderLoad},
	}
}

// isHeavy reports whether the row has several times the usual traffic or processes. Next to other rows, its calls would time out.
func (r Row) isHeavy() bool {
	return len(r.Chain) >= trainSize || strings.HasPrefix(r.Name, "restarts/")
}

// recordingChain returns dubbo-go services whose processes write each request into the ledger.
func recordingChain(registration script.Registration) []script.Service {
	chain := slices.Clone(dubboChain)
	for i := range chain {
		chain[i].Registration = registration
		chain[i].RecordsRequests = true
	}
	return chain
}

// restartUnderLoad restarts processes outside a release, during one, and while blue is drained. No caller
// retries. One of them has no SDK.
func restartUnderLoad(j *Journey) {
	blueWeb, greenOrder := j.supervisor.find("web@blue")[0], j.supervisor.find("order@green")[0]
	j.supervisor.add(blueWeb.role, "green", "")
	j.Do("wait", channel, "--replicas", "web/green=2")
	greenWebs := j.supervisor.find("web@green")
	plain := j.startPlainCaller()
	j.affectAllVersions(script.Slow) // so that each stop meets requests in flight
	j.clients.interval.Store(int64(requestInterval / 4))
	for i := range soak.Pick(1, 5) {
		j.restartServing(greenWebs[i%2], greenOrder)
	}

	j.Do("activate", channel, "--stable", "green")
	for i := range soak.Pick(1, 25) {
		j.restartServing(greenWebs[i%2], greenOrder) // order has no other green process
	}
	j.affectAllVersions("")

	j.clients.interval.Store(0)
	j.Do("close", channel, "blue")
	certified := time.Now()
	j.clients.interval.Store(int64(requestInterval / 4))
	for i := range soak.Pick(2, 25) {
		blueWeb.restart()
		j.restartServing(greenWebs[i%2])
	}
	plain.stop()
	if work := j.workOf(blueWeb, certified); len(work) > 0 {
		j.t.Errorf("the drained process has begun %d requests, want none", len(work))
	}
	// dubbo-go does not send a call if it removes the instance just after it has selected it. No provider can prevent that.
	sent := slices.DeleteFunc(plain.since(plain.began), func(r request) bool {
		text := fmt.Sprint(r.err)
		return strings.Contains(text, "request Destroyed invoker") || strings.Contains(text, "No provider is available because can't connect server")
	})
	j.must(summarize("requests without the SDK failed", (&evidence{requests: sent}).wrongRequests()))
}

// plainCaller is the load on an entry without the SDK. Its requests have negative numbers.
type plainCaller struct {
	*clients
	began time.Time // when the entry had answered
}

func (j *Journey) startPlainCaller() plainCaller {
	role := j.supervisor.find(gateway.Name + "@")[0].role
	role.Adapter = script.Plain
	c := startClients(j.machine, j.supervisor.add(role, "", "").address, -1)
	j.await("the entry without the SDK answers", func() error {
		if !slices.ContainsFunc(c.since(time.Time{}), func(r request) bool { return r.err == nil }) {
			return errors.New("no request has succeeded")
		}
		return nil
	})
	c.interval.Store(int64(requestInterval / 2))
	return plainCaller{c, time.Now()}
}

// restartServing restarts processes at the same time, and blocks until the gateway's requests reach them again.
func (j *Journey) restartServing(units ...*unit) {
	j.t.Helper()
	forEachAtOnce(units, (*unit).restart)
	restarted := time.Now()
	for _, u := range units {
		j.await(u.name()+" serves again", func() error {
			if !slices.ContainsFunc(j.workOf(u, restarted), func(work int64) bool { return work > 0 }) {
				return errors.New("it has begun no request")
			}
			return nil
		})
	}
}

// workOf returns the numbers of the requests that a process has begun since the time.
func (j *Journey) workOf(u *unit, since time.Time) []int64 {
	return slices.Collect(maps.Keys(j.evidenceSince(since).byWork(script.StartedOn(u.address))))
}
