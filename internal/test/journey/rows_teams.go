package journey

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
	"github.com/bluegreen-go/bluegreen/internal/test/transcript"
)

const teamsPage = "teams.md"

var (
	// planOfPage matches the plan that the page shows, and its channel.
	planOfPage = regexp.MustCompile("(?s)```yaml\n(.*?channel: (\\w+)\n.*?)```")
	// begunOrWaiting matches the output of a job that has reached its channel or the queue.
	begunOrWaiting = regexp.MustCompile(`begins the release|waiting until`)
)

// teamsRow types the guide for many teams. Each request passes the services of both teams.
func teamsRow() Row {
	chain := []script.Service{
		{Name: "web", Adapter: script.HTTP}, {Name: "order", Adapter: script.HTTP},
		{Name: "stock", Adapter: script.GRPC}, {Name: "price", Adapter: script.GRPC},
	}
	return Row{Name: "teams/side by side, joint and back", Chain: chain, IsShort: true, Steps: func(j *Journey) {
		j.Do("channel", "delete", channel)
		for _, u := range j.supervisor.units {
			u.starts.Store(0)
		}
		t := &teams{Journey: j, versions: combination{}, replaced: combination{}, possible: []combination{{}}}
		transcript.Run(j.t, j.path(teamsPage), t.typeCommand)
		t.expectOrderOfReleases()
		if want := (combination{"web": "v2", "order": "v2", "stock": "v3", "price": Old}); !maps.Equal(t.versions, want) {
			j.t.Errorf("the page ends with the versions %v, want %v", t.versions, want)
		}
	}}
}

// teams is the state of the guide.
type teams struct {
	*Journey
	jobs     []*Command    // that may still run
	changed  []string      // the services that they change
	versions combination   // after their end
	possible []combination // until their end: a request meets each release as a whole, or not at all
	replaced combination   // what the last release of each service has replaced
	commands int           // typed so far
}

// typeCommand carries out one line of the page, and returns its output.
func (t *teams) typeCommand(line string) string {
	if line == "wait" {
		t.awaitJobs()
		return ""
	}
	line, isBackground := strings.CutSuffix(line, " &")
	args := strings.Fields(line)[1:]
	t.commands++
	log := fmt.Sprintf("%02d-%s", t.commands, args[0])
	t.write(log+".log", "")
	command := t.startLogged(log, "bluegreen", args...)
	switch args[0] {
	case "channel":
		plan := planOfPage.FindStringSubmatch(t.read(teamsPage))
		t.write(args[2]+".yaml", strings.Replace(plan[1], plan[2], args[2], 1)+"ramp: "+quickPace.Ramp+"\n")
	case "apply":
		t.addJob(command, parseVersions(args[slices.Index(args, "--set")+1]))
	case "rollback":
		service := args[slices.Index(args, "--service")+1]
		t.addJob(command, combination{service: t.replaced[service]})
	}
	switch {
	case isBackground:
		t.await(line+" begins or waits", func() error {
			command.expectRunning()
			if text, _ := os.ReadFile(t.path(log + ".log")); !begunOrWaiting.Match(text) {
				return fmt.Errorf("it has printed\n%s", text)
			}
			return nil
		})
	case slices.Contains(t.jobs, command):
		t.awaitJobs()
	default:
		command.ExpectExit(0)
	}
	return t.read(log + ".log")
}

// parseVersions reads the value of --set.
func parseVersions(text string) combination {
	versions := combination{}
	for pair := range strings.SplitSeq(text, ",") {
		service, version, _ := strings.Cut(pair, "=")
		versions[service] = version
	}
	return versions
}

// addJob records the changes that a command will make.
func (t *teams) addJob(command *Command, changes combination) {
	t.jobs = append(t.jobs, command)
	for service, version := range changes {
		t.changed, t.replaced[service], t.versions[service] = append(t.changed, service), t.versions.versionOf(service), version
	}
	for _, before := range t.possible {
		after := maps.Clone(before)
		maps.Copy(after, changes)
		t.possible = append(t.possible, after)
	}
	t.combinations = append(t.combinations, t.possible...)
}

// awaitJobs blocks until all jobs have succeeded. Only their services may have restarted, and new requests must meet their versions.
func (t *teams) awaitJobs() {
	for _, job := range t.jobs {
		job.ExpectExit(0)
	}
	t.expectRestarts("blue", t.versions, t.changed...)
	t.expectRestarts("green", t.versions, t.changed...)
	from := time.Now()
	t.await("clients have sent requests", func() error {
		if n := len(t.clients.since(from)); n < sampleSize {
			return fmt.Errorf("only %d have ended", n)
		}
		return nil
	})
	for _, r := range t.clients.since(from) {
		if !t.versions.hasServed(r) {
			t.t.Fatalf("a request at %s got %q, %v; want the versions %v", r.began.Format(time.StampMilli), r.path, r.err, t.versions)
		}
	}
	t.jobs, t.changed, t.possible = nil, nil, []combination{maps.Clone(t.versions)}
}

// expectOrderOfReleases checks in the clients' requests that both teams have shipped at once, and the joint release after them.
func (t *teams) expectOrderOfReleases() {
	// If one release had followed the other, only one of these combinations would exist.
	for _, c := range []combination{{"web": New}, {"price": New}} {
		if !slices.ContainsFunc(t.clients.since(t.began), c.hasServed) {
			t.t.Errorf("no request has met only %v, so the releases of the teams have not run side by side", c)
		}
	}
	for _, c := range []combination{{"order": New, "stock": New}, {"web": New, "order": New, "stock": New}, {"price": New, "order": New, "stock": New}} {
		if slices.ContainsFunc(t.clients.since(t.began), c.hasServed) {
			t.t.Errorf("a request has met only %v, so the joint release has not waited for both teams", c)
		}
	}
}
