package journey

import (
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
	"github.com/bluegreen-go/bluegreen/internal/test/transcript"
)

const (
	previewPage = "preview.md"
	// branch is the version of the lane on that page.
	branch = "branch"
	// previewPlan is the file of both teams.
	previewPlan = "apiVersion: bluegreen/v1\nchannel: checkout\ndeploy: {command: ./deploy.sh}\nramp: {steps: [50], hold: 5s}\n"
	// tenantInterval is the time between two requests of a tenant.
	tenantInterval = 200 * time.Millisecond
	// pushTime is the time that a change of the lane has to reach the gateway.
	pushTime = 2 * time.Second
)

// branchCommand matches the lines of the page that start a process in a lane. The journey needs no container for it.
var branchCommand = regexp.MustCompile(`^docker run .* -e BLUE_GREEN_LANE=(\S+) -e BLUE_GREEN_VERSION=(\S+) (\w+):\S+$`)

// previewRow types the guide to previews. Clients without a tenant and three tenants send requests all the time.
func previewRow() Row {
	chain := []script.Service{
		{Name: "web", Adapter: script.HTTP}, {Name: "stock", Adapter: script.GRPC},
		{Name: "order", Adapter: script.Dubbo}, {Name: "mail", Adapter: script.Consumer},
	}
	return Row{Name: "lane/preview next to a release", Chain: chain, IsShort: true, Steps: func(j *Journey) {
		j.write("release.yaml", previewPlan)
		p := &preview{Journey: j, tenants: []*tenant{{clients: j.clients}}, versions: combination{}}
		// The numbers of all requests differ, and fit into the 32 bits that the gRPC service passes on.
		p.tenants = append(p.tenants, j.startTenant("qa", -1), j.startTenant("acme", -20_000), j.startTenant("other", 100_000))
		transcript.Run(j.t, j.path(previewPage), p.typeCommand)
		p.judgeTenants()
	}}
}

// preview is the state of the guide.
type preview struct {
	*Journey
	tenants  []*tenant
	laned    []*unit
	versions combination // of the baseline
}

// tenant is a group of clients. The name is "" for those that send no tenant.
type tenant struct {
	*clients
	name    string
	changes []membership
}

// membership says whether the requests of a tenant must meet the branch. Between began and settled, both are right.
type membership struct {
	began, settled time.Time
	isInLane       bool
}

// tenantTransport adds the header tenant to each request.
type tenantTransport struct {
	*http.Transport
	name string
}

// RoundTrip implements [http.RoundTripper].
func (t tenantTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("Tenant", t.name)
	return t.Transport.RoundTrip(r)
}

func (j *Journey) startTenant(name string, step int64) *tenant {
	c := startClientsWith(j.machine, &http.Client{Transport: tenantTransport{&http.Transport{}, name}}, j.Address, step)
	c.interval.Store(int64(tenantInterval))
	return &tenant{clients: c, name: name}
}

// typeCommand carries out one line of the page, and returns its output.
func (p *preview) typeCommand(line string) string {
	if match := branchCommand.FindStringSubmatch(line); match != nil {
		p.startInLane(match[1], match[2], match[3])
		return ""
	}
	args, began := strings.Fields(line)[1:], time.Now()
	log := p.path(args[0] + ".log")
	p.must(os.WriteFile(log, nil, 0o600))
	command := p.Start(args...)
	if strings.HasPrefix(line, "bluegreen lane end") {
		command.awaitBlocker("stop its processes")
		p.expectInLane(began, time.Now())
		forEachAtOnce(p.laned, (*unit).halt)
	}
	command.ExpectExit(0)
	output, err := os.ReadFile(log)
	p.must(err)
	if _, names, isSet := strings.Cut(line, "--for tenant="); isSet && len(p.laned) > 0 {
		p.expectInLane(began, time.Now().Add(pushTime), strings.Split(names, ",")...)
	}
	if args[0] == "apply" {
		p.expectReleased(args)
	}
	if strings.Contains(string(output), "warning: lane") {
		p.t.Errorf("%s warns, although all callers have the SDK:\n%s", line, output)
	}
	return string(output)
}

// startInLane starts a process. After the last one, it waits until the branch handles the work of QA.
func (p *preview) startInLane(lane, version, service string) {
	u := &unit{machine: p.machine, role: p.supervisor.find(service + "@blue")[0].role, lane: lane, address: freeport.Addr(p.t), stop: func() {}}
	p.write(u.name(), versionPrefix+version)
	began := time.Now()
	u.restart()
	p.t.Cleanup(u.halt)
	p.laned = append(p.laned, u)
	qa := p.tenants[1]
	p.await("the branch of "+service+" serves QA", func() error {
		recent := qa.since(time.Now().Add(-2 * pushTime))
		handled := p.evidenceSince(began).byWork(script.Handled)
		isServed := func(r request) bool {
			lines := handled[r.work]
			return r.hasMetBranch() && (u.role.Adapter != script.Consumer || len(lines) == 0 || lines[0].Version == branch)
		}
		if len(recent) == 0 || len(handled[recent[0].work]) == 0 || slices.ContainsFunc(recent, func(r request) bool { return !isServed(r) }) {
			return fmt.Errorf("the last requests are %v", recent)
		}
		return nil
	})
	if u.role.Adapter == script.Consumer {
		p.expectInLane(p.began, time.Now(), qa.name)
	}
}

func (r request) hasMetBranch() bool { return strings.Contains(r.path, "order/"+branch) }

// expectInLane records that the lane has exactly these tenants now, and waits until each tenant has sent some requests.
func (p *preview) expectInLane(began, settled time.Time, names ...string) {
	for _, t := range p.tenants {
		isInLane := slices.Contains(names, t.name)
		if wasInLane, _ := t.wantAt(settled, settled); isInLane != wasInLane {
			t.changes = append(t.changes, membership{began, settled, isInLane})
		}
		p.await("the tenant has sent requests", func() error {
			if n := len(t.since(settled)); n < sampleSize/2 {
				return fmt.Errorf("%q has sent %d", t.name, n)
			}
			return nil
		})
	}
}

// wantAt returns whether a request of that time must meet the branch. isKnown is false while that changes.
func (t *tenant) wantAt(began, ended time.Time) (isInLane, isKnown bool) {
	for _, c := range t.changes {
		switch {
		case !began.Before(c.settled):
			isInLane = c.isInLane
		case ended.After(c.began):
			return false, false
		}
	}
	return isInLane, true
}

// expectReleased checks that both colours run the versions of a command.
func (p *preview) expectReleased(args []string) {
	p.combinations = append(p.combinations, p.versions)
	for _, arg := range args {
		if service, version, ok := strings.Cut(arg, "="); ok {
			p.versions = p.versions.with(service, version)
		}
	}
	p.combinations = append(p.combinations, p.versions)
	for _, u := range p.supervisor.units {
		if got, want := u.version.Load(), p.versions.versionOf(u.role.Name); got != want {
			p.t.Fatalf("%s runs %s, want %s", u.name(), got, want)
		}
	}
}

// judgeTenants checks each request, and the version that has handled its message.
func (p *preview) judgeTenants() {
	for _, t := range p.tenants {
		t.stop()
	}
	p.await("all messages are handled", func() error {
		e := p.evidenceSince(p.began)
		return e.unfinished()
	})
	handled := p.evidenceSince(p.began).byWork(script.Handled)
	for _, t := range p.tenants {
		var wrong []string
		counts := map[bool]int{}
		for _, r := range t.since(p.began) {
			want, isKnown := t.wantAt(r.began, r.ended)
			lines := handled[r.work]
			if r.err != nil || len(lines) != 1 || isKnown && (r.hasMetBranch() != want || (lines[0].Version == branch) != want) {
				wrong = append(wrong, fmt.Sprintf("%s: %s %v, message %v, want the branch: %t", r.began.Format(time.StampMilli), r.path, r.err, lines, want))
			}
			if isKnown {
				counts[want]++
			}
		}
		p.t.Logf("tenant %q: %d requests in the lane, %d outside", t.name, counts[true], counts[false])
		if err := summarize("requests of tenant "+t.name+" are wrong", wrong); err != nil {
			p.t.Error(err)
		}
	}
}
