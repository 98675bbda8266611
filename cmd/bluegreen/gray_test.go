package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
)

func writeTempFile(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

const grayRules = `
key: tenant
entry:
  - name: staff
    comment: our own people first
    color: blue
    when: [{attribute: user, list: staff}]
  - name: beta
    color: blue
    when: [{attribute: app, version: {from: 2.3}}, {not: {attribute: city, in: [bj]}}]
`

func TestGrayCommands(t *testing.T) {
	rules, ids := writeTempFile(t, "gray.yaml", grayRules), writeTempFile(t, "ids", "ann\nbob # of sales\n")
	shadowed := writeTempFile(t, "bad.yaml", strings.Replace(grayRules, "{attribute: app, version: {from: 2.3}}", "{attribute: user, list: staff}", 1))
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		d.mustRun("activate checkout --release one")
		d.expectExit("gray set checkout "+rules, exit.Failed, "list staff: no such list")
		d.expectExit("list put staff "+ids, exit.Usage, "--owner is missing")
		if got := d.mustRun("list put staff " + ids + " --owner sales --expires 2030-01-01"); got != "list staff, revision 1: 2 ids, sales, until 2030-01-01 00:00:00 UTC\n" {
			t.Errorf("list put: %s", got)
		}
		if got := d.mustRun("list get staff --has bob") + d.mustRun("list get staff --has eve"); got != "true\nfalse\n" {
			t.Errorf("list get --has: %s", got)
		}
		d.expectExit("gray set checkout "+shadowed, exit.Usage, "line 10: entry[1].when: ", "beta is never reached: the earlier rule staff")
		d.mustRun("gray set checkout " + rules)
		if got := d.mustRun("gray get checkout"); !strings.Contains(got, "comment: our own people first") {
			t.Errorf("gray get: %s", got)
		}
		got := d.mustRun("explain checkout --to order --attribute user=eve --attribute app=2.4.0")
		for _, want := range []string{
			`(?m)rule staff of checkout → blue: no$`, `user in list staff +user is "eve"`, `rule beta of checkout → blue: unknown`,
			`yes +app is a version from 2.3 +app is "2.4.0"`, `unknown +city in bj +city is missing`,
		} {
			if !regexp.MustCompile(want).MatchString(got) {
				t.Errorf("explain: want %s in\n%s", want, got)
			}
		}
		if got := d.mustRun("explain checkout --to order --attribute USER=ann"); !strings.Contains(got, "by entry:staff") {
			t.Errorf("the name of the attribute in another case: %s", got)
		}
		if got := d.mustRun("explain checkout --to order --attribute user=ann"); !strings.Contains(got, "blue (") || !strings.Contains(got, "by entry:staff") {
			t.Errorf("explain of a listed user: %s", got)
		}
		d.mustRun("lint")
		d.backend.Put("bluegreen.list.staff", "")
		d.expectExit("lint", exit.ProblemsFound, "list staff: no such list")
		d.expectExit("explain checkout --attribute user", exit.Usage, "want name=value")
	})
}

func TestZeroCommand(t *testing.T) {
	rings := writeTempFile(t, "rings.yaml", "key: tenant\nrings:\n  - {name: G0, upTo: 20, in: [own]}\n  - {name: G1, upTo: 100}\n")
	friends := writeTempFile(t, "friends", "own\n")
	overlap := writeTempFile(t, "overlap.yaml", "key: tenant\nrings:\n  - {name: G0, upTo: 20, in: [own]}\n  - {name: G1, upTo: 40, list: friends}\n  - {name: G2, upTo: 100}\n")
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		d.mustRun("activate checkout --release one --stable green")
		d.mustRun("gray set checkout " + rings)
		d.mustRun("share checkout 20:80")
		if got := d.mustRun("explain checkout --to order --attribute tenant=own"); !regexp.MustCompile(`checkout=blue at revision \d+ by ring:G0`).MatchString(got) {
			t.Errorf("explain: %s", got)
		}
		d.mustRun("list put friends " + friends + " --owner ann")
		d.expectExit("gray set checkout "+overlap, exit.Failed, `rings[1]: invalid document: tenant "own" is already in ring G0`)
		d.mustRun("zero checkout blue --note errors")
		d.mustRun("zero checkout blue --note errors")
		d.expectExit("share checkout 20:80", exit.Refused, "blue is kept at zero since", "by ann@desk: errors; an operator must lift it first")
		d.expectExit("lift checkout", exit.Usage, "--note is missing")
		d.mustRun("lift checkout --note fixed")
		d.mustRun("share checkout 20:80")
	})
}

func TestPassCommands(t *testing.T) {
	key := filepath.Join(t.TempDir(), "pass.key")
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("pass key " + key)
		d.expectExit("pass key "+key, exit.Failed, "file exists")
		for _, line := range []string{"channel create checkout --services order,payment", "activate checkout", "close checkout blue", "open checkout blue"} {
			d.mustRun(line)
		}
		d.expectExit("pass issue checkout ann blue --for 0s --key "+key, exit.Usage, "--for")
		d.expectExit("pass issue checkout ann blue", exit.Usage, "--key")
		header, pass, _ := strings.Cut(strings.TrimSpace(d.mustRun("pass issue checkout ann blue --key "+key)), ": ")
		if got := d.mustRun("explain checkout --to order --attribute " + header + "=" + pass); !regexp.MustCompile(`checkout=blue at revision \d+ by pass`).MatchString(got) {
			t.Errorf("explain with the pass: %s", got)
		}
		if got := d.mustRun("history checkout"); !strings.Contains(got, "pass for ann") {
			t.Errorf("history: %s", got)
		}
		d.mustRun("pass revoke checkout ann")
		if got := d.mustRun("explain checkout --to order --attribute " + header + "=" + pass); !strings.Contains(got, "checkout=green") {
			t.Errorf("explain with a revoked pass: %s", got)
		}
	})
}
