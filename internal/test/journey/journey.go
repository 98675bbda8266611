package journey

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
)

// The versions of the services.
const (
	Old = "v1"
	New = "v2"
)

const (
	channel    = "checkout"
	ledgerFile = "ledger"
	// sampleSize is the number of requests that show which version serves.
	sampleSize = 60
)

// gateway is the entry. It has the SDK and no colour.
var gateway = script.Service{Name: "gateway", Adapter: script.Entry}

// Journey is a running system under load. Its methods end the test at an error.
type Journey struct {
	// Address is where clients send their requests.
	Address string

	*machine
	chain      []script.Service
	supervisor *supervisor
	clients    *clients
	killGuard  func() // nil unless a service is in Java

	began               time.Time     // when all services had started
	deadFrom, deadUntil time.Time     // see evidence
	combinations        []combination // see evidence

	otherCommand string // see [Journey.With]
}

// begin starts the services and creates the channel, as in the manual.
func begin(m *machine, servers Servers, chain []script.Service) *Journey {
	m.connect(servers)
	m.write(ledgerFile, "")
	if chain[0].Reader != "" {
		m.publishConfig(contentOf("", ""))
	}
	j := &Journey{machine: m, chain: chain, supervisor: newSupervisor(m)}
	role := script.Role{Topic: m.id, Ledger: m.path(ledgerFile)}
	if j.has(script.Consumer) {
		m.await("the topic exists", func() error {
			cmd := m.command(m.t.Context(), "service", "create-topic")
			cmd.Env = append(cmd.Env, roleVariable(role))
			return exitError(m.runLogged(cmd, "topic"))
		})
	}
	if j.has(script.Front) {
		m.env = append(m.env, "BLUE_GREEN_HEALTH_CHECKS=/ping")
	}
	if chain[0].BeginsInEtcd {
		m.startEtcd()
	}
	var names []string
	for _, service := range slices.Backward(chain) {
		role.Service, role.Next = service, role.Service
		for _, host := range m.hostsOf(service) {
			j.supervisor.add(role, "blue", host)
			j.supervisor.add(role, "green", host)
		}
		role.NextAddress = j.supervisor.units[len(j.supervisor.units)-1].address
		names = append(names, service.Name)
	}
	role.Service, role.Next = gateway, role.Service
	if role.Next.HasPlainCaller {
		role.Adapter = script.Plain
	}
	if j.has(script.Front) {
		j.Address = j.startNginx()
	} else {
		j.Address = j.supervisor.add(role, "", "").address
	}
	j.clients = startClients(m, j.Address, 1)
	m.await("all services answer", func() error {
		all := j.clients.since(time.Time{})
		if len(all) < sampleSize {
			return errors.New("too few requests have ended")
		}
		return (&evidence{requests: all[len(all)-sampleSize:]}).violations()
	})
	if !chain[0].BeginsInEtcd {
		j.createChannel(names)
	}
	j.began = time.Now()
	return j
}

func (j *Journey) createChannel(names []string) {
	j.Do("channel", "create", channel, "--services", strings.Join(names, ","))
	if slices.ContainsFunc(j.chain, func(s script.Service) bool { return s.IsJava }) {
		j.startGuard()
	}
	j.Do("wait", channel)
	if j.has(script.Consumer) && !j.chain[len(j.chain)-1].IsUnmigrated {
		j.Do("mq", "prepare", channel)
		j.Do("mq", "commit", channel)
	}
}

// hostsOf returns the hosts of a service. It skips the row if the machine cannot imitate them.
func (m *machine) hostsOf(service script.Service) []string {
	if service.Hosts == nil {
		return []string{""}
	}
	if err := onHost(m.t.Context(), "probe", "true").Run(); err != nil {
		m.t.Skipf("the row needs unshare and user namespaces: %v", err)
	}
	return service.Hosts
}

func exitError(code int) error {
	if code != 0 {
		return fmt.Errorf("exit code %d", code)
	}
	return nil
}

func (j *Journey) has(adapter script.Adapter) bool {
	return slices.ContainsFunc(j.chain, func(s script.Service) bool { return s.Adapter == adapter })
}

// T returns the test of the row.
func (j *Journey) T() *testing.T { return j.t }

// Ports returns the sorted ports of the processes of units. A unit is SERVICE@COLOUR.
func (j *Journey) Ports(units ...string) (ports []int) {
	for _, u := range j.supervisor.find(units...) {
		ports = append(ports, int(netip.MustParseAddrPort(u.address).Port()))
	}
	slices.Sort(ports)
	return ports
}

// Break gives the new version of the last service a fault, from now on.
func (j *Journey) Break(fault script.Fault) {
	if fault.IsFatal() {
		j.deadFrom = time.Now()
	}
	j.write(faultFile(j.chain[len(j.chain)-1].Name, New), string(fault))
}

// AwaitHarm blocks until work has met the fault n times.
func (j *Journey) AwaitHarm(n int) {
	j.t.Helper()
	j.await("work meets the fault", func() error {
		got := 0
		for _, attempts := range j.evidenceSince(j.began).byWork(script.Spoiled) { // a retry may meet it again
			got += len(attempts)
		}
		if got < n {
			return fmt.Errorf("%d of %d times", got, n)
		}
		return nil
	})
}

// ExpectServing checks that one version does all work that begins from now on.
func (j *Journey) ExpectServing(version string) {
	j.t.Helper()
	from := time.Now()
	if j.deadUntil.Before(j.deadFrom) {
		j.deadUntil = from
	}
	var e *evidence
	j.await("all services have worked", func() error {
		e = j.evidenceSince(from)
		lacksMessages := j.has(script.Consumer) && len(e.byWork(script.Handled)) < sampleSize
		lacksRuns := j.has(script.Job) && len(e.byWork(script.Ran)) < script.JobShards
		if len(e.requests) < sampleSize || lacksMessages || lacksRuns {
			return fmt.Errorf("only %d requests and %d lines of the ledger", len(e.requests), len(e.ledger))
		}
		return nil
	})
	for _, r := range e.requests {
		if r.version() != version {
			j.t.Fatalf("a request at %s got %q, %v; want version %s", r.began.Format(time.StampMilli), r.path, r.err, version)
		}
	}
	for _, l := range e.ledger {
		if l.Version != version {
			j.t.Fatalf("the ledger has %+v; want version %s", l, version)
		}
	}
}

// ExpectDeployed checks that all processes of the channel run the version and serve.
func (j *Journey) ExpectDeployed(version string) {
	j.t.Helper()
	for _, u := range j.supervisor.units {
		if got := u.version.Load(); u.color != "" && got != "" && got != version {
			j.t.Fatalf("%s runs %s, want %s", u.name(), got, version)
		}
	}
	j.ExpectServing(version)
}

func (j *Journey) evidenceSince(at time.Time) *evidence {
	e := &evidence{requests: j.clients.since(at), deadFrom: j.deadFrom, deadUntil: j.deadUntil, combinations: j.combinations}
	text, err := os.ReadFile(j.path(ledgerFile))
	j.must(err)
	for line := range bytes.Lines(text[:bytes.LastIndexByte(text, '\n')+1]) {
		var l script.Line
		j.must(json.Unmarshal(line, &l))
		if !l.At.Before(at) {
			e.ledger = append(e.ledger, l)
		}
	}
	return e
}

// judge ends the load and checks all requests, messages and runs.
func (j *Journey) judge() {
	j.clients.stop()
	var e *evidence
	j.await("nothing is lost", func() error {
		e = j.evidenceSince(time.Time{})
		e.requests = j.clients.since(j.began)
		// Before its first start, a consumer group has no claim to messages.
		e.ledger = slices.DeleteFunc(e.ledger, func(l script.Line) bool { return l.Event == script.Sent && l.At.Before(j.began) })
		return e.unfinished()
	})
	j.must(e.violations())
	j.t.Logf("%d requests, %d messages, %d runs; %d met the bad code",
		len(e.requests), len(e.byWork(script.Sent)), len(e.byWork(script.Ran)), len(e.byWork(script.Spoiled)))
}
