package main

import (
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/sdk/line"
)

// TestVersionSetCommands executes the commands of the release in docs/version-sets.md.
func TestVersionSetCommands(t *testing.T) {
	gray := writeTempFile(t, "gray.yaml", "key: tenant\nentry:\n  - {name: own, take: current, when: [{attribute: tenant, in: [own]}]}\n")
	bad := writeTempFile(t, "bad.yaml", "key: tenant\nentry:\n  - {name: own, take: blue, when: [{attribute: tenant, in: [own]}]}\n")
	never := writeTempFile(t, "never.yaml", "entry:\n  - {name: old, take: current, expires: 1999-01-01, when: [{attribute: tenant, in: [own]}]}\n")
	withCLI(t, func(t *testing.T, d *testCLI) {
		d.expectExit("line show spark", exit.Failed, "version sets of spark: no such series of version sets")
		d.expectExit("line add spark", exit.Usage, "SET is missing")
		d.expectExit("line add spark 3.4 home", exit.Usage, `"home": want each name once`)
		d.mustRun("line add spark 3.4 home=/opt/spark-3.4 image=spark:3.4")
		gateway := line.Follow(d.Clients["boot4"], "spark")
		unit, err := gateway.Begin(t.Context(), nil)
		if err != nil {
			t.Fatal(err)
		}
		<-time.After(time.Minute)
		d.mustRun("line add spark 3.5 home=/opt/spark-3.5")
		d.expectExit("line add spark 3.5 home=/elsewhere", exit.Refused, "cannot be changed")
		d.expectExit("line gray spark "+bad, exit.Usage, `line 3: entry[0].take: `, `"blue" (want current or previous)`)
		d.expectExit("line gray spark "+never, exit.Usage, "has expired")
		d.mustRun("line gray spark " + gray)
		if got := d.mustRun("line gray spark"); !strings.Contains(got, "take: current") {
			t.Errorf("gray: %s", got)
		}
		if got := d.mustRun("line swap spark 3.5"); got != "spark  revision 4  all new units of work use 3.4; no unit uses 3.5 yet\n" {
			t.Errorf("swap: %s", got)
		}
		if got := d.mustRun("line percent spark 20"); got != "spark  revision 5  20% of new units of work use 3.5, the rest use 3.4\n" {
			t.Errorf("percent: %s", got)
		}
		got := d.mustRun("line explain spark --attribute tenant=own")
		if !strings.HasPrefix(got, "spark=3.5 at revision 5 by entry:own\n  rule own of spark → current: yes\n") || !strings.Contains(got, `tenant is "own"`) {
			t.Errorf("explain: %s", got)
		}
		d.expectExit("line retire spark 3.4", exit.Refused, "80 % of new units of work use set 3.4")
		d.mustRun("line zero spark --note sums")
		d.expectExit("line percent spark 40", exit.Refused, "3.5 is kept at zero since", "by ann@desk: sums; an operator must lift it first")
		d.expectExit("line lift spark", exit.Usage, "--note is missing")
		d.mustRun("line lift spark --note fixed")
		d.mustRun("line percent spark 100")
		if got := d.mustRun("line show spark"); !strings.Contains(got, "3.4  none since revision 8  1 ") || !strings.Contains(got, "gateway host:104 [boot4]  revision 8  3.4: 1") {
			t.Errorf("show:\n%s", got)
		}
		d.expectExit("line retire spark 3.4", exit.Blocked, "gateway/neutral host:104 [boot4] busy with 1 units of work on set 3.4")
		d.expectExit("line retire spark 3.4 --over boot4", exit.Usage, "--note is missing")
		d.expectExit("line retire spark 3.4 --over boot4 --note dead", exit.Blocked, "[boot4] busy") // the process is not dead
		unit.End()
		if got := d.mustRun("line retire spark 3.4 --wait 1m"); got != "spark  revision 9  all new units of work use 3.5\n" {
			t.Errorf("retire: %s", got)
		}
		d.expectExit("line rollback spark", exit.Refused, "there is no previous version set to replace 3.5")
		if got := d.mustRun("line history spark"); !strings.Contains(got, "lift: fixed") || !strings.Contains(got, "ann@desk") {
			t.Errorf("history: %s", got)
		}
		if got := d.mustRun("line list"); got != "spark  revision 9  all new units of work use 3.5\n" {
			t.Errorf("list: %s", got)
		}
		d.mustRun("lint")
		d.backend.Put("bluegreen.line.spark", "line: [")
		d.expectExit("lint", exit.ProblemsFound, "bluegreen.line.spark: version sets of spark: line 1: invalid document", "bluegreen line repair spark")
		d.expectExit("line percent spark 20", exit.Failed, "invalid document")
		d.mustRun("line repair spark")
		d.backend.Put("bluegreen.line.spark", "")
		d.expectExit("line add spark 1 home=/x", exit.Refused, "bluegreen line repair")
		if got := d.mustRun("line repair spark"); got != "spark  revision 11  all new units of work use 3.5\n" {
			t.Errorf("repair: %s", got)
		}
		if got := d.mustRun("line add spark 3.6 --dry-run"); !strings.Contains(got, "would write bluegreen.line.spark") || strings.Contains(d.mustRun("line list"), "revision 10") {
			t.Errorf("dry run: %s", got)
		}
	})
}
