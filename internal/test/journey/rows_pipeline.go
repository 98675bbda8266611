package journey

import (
	"fmt"
	"net"
	"os"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
)

// pipelineRows returns the journeys that run the commands of the jobs in examples/pipeline.
func pipelineRows() (rows []Row) {
	for i, system := range []string{"github-actions", "gitlab-ci"} {
		rows = append(rows,
			Row{system + "/cancelled in each phase", httpChain, func(j *Journey) { cancelInEachPhase(j.newPipeline(system)) }, i == 0},
			Row{system + "/overtaken by bad code", httpChain, func(j *Journey) { overtakeWithBadCode(j.newPipeline(system)) }, i == 1},
			Row{system + "/cancelled and restored", httpChain, func(j *Journey) { cancelAndRestore(j.newPipeline(system)) }, i == 1})
	}
	return append(rows, Row{"one line/a file that never changes", httpChain, releaseByOneLine, true})
}

// pipeline stands in for a CI system.
type pipeline struct {
	*Journey
	scripts map[string]string // by the name of the step or job
}

// afterCancellation is the name of the script that the CI system runs after it has cancelled the release.
const afterCancellation = "cancelled"

func (j *Journey) newPipeline(system string) *pipeline {
	var file struct {
		Jobs map[string]struct {
			Steps []struct{ Name, If, Run string }
		} // GitHub
		Others map[string]yaml.Node `yaml:",inline"`
	}
	j.must(yaml.Unmarshal([]byte(j.read("pipeline/"+system+".yml")), &file))
	p := &pipeline{j, map[string]string{}}
	for name, node := range file.Others {
		var job struct { // GitLab
			Script      []string
			AfterScript []string `yaml:"after_script"`
		}
		if node.Decode(&job) == nil {
			p.scripts[name] = strings.Join(job.Script, "\n")
		}
		if len(job.AfterScript) > 0 {
			p.scripts[afterCancellation] = "CI_JOB_STATUS=canceled\n" + strings.Join(job.AfterScript, "\n")
		}
	}
	for _, job := range file.Jobs {
		for _, step := range job.Steps {
			p.scripts[step.Name] = step.Run
			if strings.Contains(step.If, "cancelled()") {
				p.scripts[afterCancellation] = step.Run
			}
		}
	}
	return p
}

func (m *machine) read(name string) string {
	text, err := os.ReadFile(m.path(name))
	m.must(err)
	return string(text)
}

// setPace replaces the ramp and the holds in the plan of the example.
func (p *pipeline) setPace(lines string) {
	p.write("release.yaml", regexp.MustCompile(`(?m)^(ramp|verify):.*\n`).ReplaceAllString(p.read("pipeline/release.yaml"), "")+lines)
}

func (p *pipeline) start(step, version string, variables ...string) *Command {
	if p.scripts[step] == "" {
		p.t.Fatalf("the example has no step %s", step)
	}
	freshHost := "XDG_STATE_HOME=" + p.t.TempDir() // no job knows what an earlier one has applied
	return p.startLogged(step, "/usr/bin/env", append(variables, freshHost, "VERSION="+version, "GITHUB_STEP_SUMMARY=report.md", "bash", "-eo", "pipefail", "-c", p.scripts[step])...)
}

func (m *machine) expectText(file, want string) {
	m.t.Helper()
	if got := m.read(file); !strings.Contains(got, want) {
		m.t.Fatalf("want %q in %s:\n%s", want, file, got)
	}
}

// cancelIn starts a step, and cancels it when the release has reached a phase.
func (p *pipeline) cancelIn(phase, step, version string) {
	job := p.start(step, version)
	begun := regexp.MustCompile(`(?m)^[✓▶] +\d+ +` + phase)
	p.await("the release is "+phase, func() error {
		out, _ := p.command(p.t.Context(), "bluegreen", "status", channel, "--verbose").Output() // the exit code repeats the status
		if !begun.Match(out) || strings.Contains(string(out), "no process runs") {
			return fmt.Errorf("its status is\n%s", out)
		}
		return nil
	})
	job.Interrupt()
	p.t.Logf("cancelled while %s: exit code %d", phase, job.code)
	for _, u := range p.supervisor.units { // a process that is still starting cannot stop in order
		p.await(u.name()+" listens", func() error {
			u.mu.Lock()
			defer u.mu.Unlock()
			conn, err := net.Dial("tcp", u.address)
			if err != nil {
				return err
			}
			return conn.Close()
		})
	}
}

func cancelInEachPhase(p *pipeline) {
	p.setPace("ramp: {steps: [50], hold: 5s}\nverify: {hold: 5s}\nbalance: {steps: [25], hold: 5s}\n")
	p.start("preview", New).ExpectExit(0)
	for _, phase := range []string{"draining", "deploying", "ramping", "verifying", "redeploying", "balancing"} {
		p.cancelIn(phase, "release", New)
	}
	p.expectText("release.log", "nothing watches the traffic")
	for _, step := range []string{"release", "release", "restore", "report"} {
		p.start(step, New).ExpectExit(0)
	}
	p.expectText("release.log", "still in force")
	p.expectText("report.md", "| order | v1 | v2 |")
	p.ExpectDeployed(New)
	for _, phase := range []string{"restoring", "switching", "returning"} {
		p.cancelIn(phase, "rollback", New)
	}
	p.start("rollback", New).ExpectExit(0)
	p.start("rollback", New).ExpectExit(0)
	p.ExpectDeployed(Old)
}

func overtakeWithBadCode(p *pipeline) {
	const cancelled = "v1.5"
	p.setPace("ramp: " + stayInRamp.Ramp + "\n")
	p.start("preview", cancelled).ExpectExit(0)
	p.cancelIn("ramping", "release", cancelled)
	p.Break(script.Fails)
	p.start("preview", New).ExpectExit(0)
	p.start("release", New).ExpectExit(exitNeedsOperator)
	p.ExpectDeployed(Old)
	p.expectText("release.log", "to release a fix: bluegreen apply release.yaml --set order=")
	p.start("rollback", cancelled).ExpectExit(exitRefused)
	p.start("restore", New).ExpectExit(0)
	p.start("report", New).ExpectExit(0)
	p.expectText("report.md", "rolled back")
	p.start("release", New).ExpectExit(exitRefused)
	p.start("preview", New, "ALLOW_ABORTED=true").ExpectExit(0)
	p.start("release", New, "ALLOW_ABORTED=true").ExpectExit(exitNeedsOperator) // the gate aborts it again
	p.ExpectDeployed(Old)
}

// cancelAndRestore cancels a job whose new code has users. The job gives them to the old code, and the CI system ends the release.
func cancelAndRestore(p *pipeline) {
	p.setPace("ramp: {steps: [50, 55, 60, 65, 70, 75, 80, 85, 90], hold: 14s}\n")
	job := p.start("release", New)
	p.awaitShare("blue is drained", func(blue, _ int) bool { return blue == 0 })
	p.awaitShare("the new code has users", func(blue, _ int) bool { return blue > 0 })
	job.Interrupt()
	p.ExpectServing(Old)
	p.start(afterCancellation, New).ExpectExit(0)
	p.ExpectDeployed(Old)
}

// releaseByOneLine types the lines of docs/releases.md. Each runs on a host that has only the file.
func releaseByOneLine(j *Journey) {
	j.write("release.yaml", "apiVersion: bluegreen/v1\nchannel: checkout\ndeploy:\n  command: ./deploy.sh\nramp: "+quickPace.Ramp+"\n")
	run := func(log, line string) {
		j.t.Helper()
		j.startLogged(log, "/usr/bin/env", append([]string{"XDG_STATE_HOME=" + j.t.TempDir(), "bluegreen"}, strings.Fields(line)...)...).ExpectExit(0)
	}
	const versions = " release.yaml --set web=" + New + " --set order=" + New
	run("plan", "plan"+versions)
	run("apply", "apply"+versions)
	j.ExpectDeployed(New)
	run("repeat", "apply"+versions)
	j.expectText("repeat.log", "release order-v2_web-v2 is still in force")
	run("rollback", "rollback "+channel)
	j.ExpectDeployed(Old)
	run("releases", "releases --since 7d")
	j.expectText("releases.log", "order v1 → v2, web v1 → v2")
	j.expectText("releases.log", " 0 of ")
}
