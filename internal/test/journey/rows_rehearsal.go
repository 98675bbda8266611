package journey

import (
	"cmp"
	"fmt"
	"os"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
)

// rehearsalPlan is the plan of docs/checklist.md, with a shorter hold.
const rehearsalPlan = `apiVersion: bluegreen/v1
channel: checkout
release: rehearsal
first: blue
deploy:
  command: sh copy-and-deploy.sh
  versions: {web: v2, order: v2}
ramp: {steps: [50], hold: 5s}
`

// rehearsalRow plants the usual faults of a first set-up, one after the other. No request may fail.
func rehearsalRow() Row {
	chain := chainOf(script.Dubbo, script.Dubbo)
	for i := range chain {
		chain[i].Registration = script.ByInterface
	}
	return Row{Name: "set-up/rehearsal", Chain: chain, IsShort: true, Steps: func(j *Journey) {
		j.write("rehearsal.yaml", rehearsalPlan)
		j.write("copy-and-deploy.sh", "cp missing-build program\n./deploy.sh\n")
		j.expectLint("no problems found")
		j.plantTestEnvironment()
		j.plantSecondRegistry()
		j.plantPortInUse()
		j.rehearseWithWrongReference()
	}}
}

// startExtra starts a further green process of order, which no deployment restarts. An empty address is a free one.
func (j *Journey) startExtra(mistake script.Mistake, address string) *unit {
	u := &unit{machine: j.machine, role: j.supervisor.find("order@green")[0].role, color: "green", address: cmp.Or(address, freeport.Addr(j.t)), stop: func() {}}
	u.role.Mistake = mistake
	u.restart()
	j.t.Cleanup(u.halt)
	return u
}

// expectLint waits until the output of lint has all texts.
func (j *Journey) expectLint(texts ...string) {
	j.t.Helper()
	j.await("lint prints "+texts[0], func() error {
		out, _ := j.command(j.t.Context(), "bluegreen", "lint").CombinedOutput() // a problem changes the exit code
		for _, want := range texts {
			if !strings.Contains(strings.Join(strings.Fields(string(out)), " "), want) {
				return fmt.Errorf("%q is not in\n%s", want, out)
			}
		}
		j.t.Logf("lint:\n%s", out)
		return nil
	})
}

// expectRefusedRehearsal checks that the release does not begin, and names the code.
func (j *Journey) expectRefusedRehearsal(code string) {
	j.t.Helper()
	j.Start("apply", "rehearsal.yaml").ExpectExit(exitRefused)
	j.expectOutput("apply", code)
}

func (j *Journey) plantTestEnvironment() {
	test := j.startExtra(script.TestGroup, "")
	j.expectLint("[mixed-environments]", "DEFAULT_GROUP (2), TEST (1)", "BLUE_GREEN_NACOS_GROUP")
	j.expectRefusedRehearsal("[mixed-environments]")
	j.Start("activate", channel).ExpectExit(exitRefused)
	j.await("the process logs the fault", func() error {
		if log, _ := os.ReadFile(j.path(test.name() + ".log")); !strings.Contains(string(log), "its own BLUE_GREEN_NACOS_GROUP") {
			return fmt.Errorf("got the log\n%s", log)
		}
		return nil
	})
	test.halt()
}

func (j *Journey) plantSecondRegistry() {
	ambiguous := j.startExtra(script.SecondRegistry, "")
	j.expectLint("[ambiguous-rules]", "BLUE_GREEN_NACOS_NAMESPACE=public") // base is first in the alphabet, but its peers are here
	stray := j.startExtra(script.OtherRules, "")
	j.expectLint("[rules-elsewhere]", "in namespace base", "BLUE_GREEN_NACOS_NAMESPACE")
	j.expectRefusedRehearsal("[rules-elsewhere]")
	forEachAtOnce([]*unit{ambiguous, stray}, (*unit).halt)
}

func (j *Journey) plantPortInUse() {
	deaf := j.startExtra("", j.supervisor.find("order@blue")[0].address)
	j.expectLint("[not-listening]", "address already in use", "its own port")
	j.expectRefusedRehearsal("[not-listening]")
	deaf.halt()
	j.expectLint("no problems found")
}

// rehearseWithWrongReference also meets the script that fails to replace the program.
func (j *Journey) rehearseWithWrongReference() {
	j.write(script.MistakeFile("web@blue"), string(script.WrongReference))
	apply := j.Start("apply", "rehearsal.yaml", "--fail-fast")
	apply.awaitBlocker(`(?s)finds\s+no\s+provider\s+of\s+shop.order\s+with\s+group\s+"staging".*optionalReferences`)
	j.ExpectServing(Old)
	j.write(script.MistakeFile("web@blue"), "")
	j.Restart("web@blue")
	apply.ExpectExit(0)
	j.expectOutput("apply", "same program as before", "missing-build")
	j.ExpectDeployed(New)
}
