package stories

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/plan/given"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/world"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	indexID   = "bluegreen.index"
	releaseID = "bluegreen.release.shop"
)

// TestStoredData gives today's command the documents that each release has written; see testdata/stored/record.sh.
func TestStoredData(t *testing.T) {
	backups, _ := filepath.Glob("testdata/stored/*/*/backup.json") // the pattern is valid
	if want := 10*3 + 18; len(backups) < want {
		t.Fatalf("got %d recorded states, want at least %d", len(backups), want)
	}
	for _, backup := range backups {
		dir := filepath.Dir(backup)
		t.Run(filepath.Base(filepath.Dir(dir))+"/"+filepath.Base(dir), func(t *testing.T) {
			runUpgraded(t, dir, readStored(t, dir), func(u *upgradedSite) {
				u.checkRestore()
				u.checkRules()
				u.checkHistory()
				u.checkRecord()
				u.checkArchive()
				u.checkKind()
				switch u.state {
				case "finished":
					u.run(exit.OK, "rollback", "shop", "--dry-run")
				case "aborted", "cut", "barred":
					u.checkRollback()
				default:
					u.checkRewrite()
					u.checkRollback()
				}
			})
		})
	}
}

func runUpgraded(t *testing.T, dir string, stored world.Stored, f func(*upgradedSite)) {
	t.Helper()
	plan, commands := string(readFile(t, dir, "plan.yaml")), &given.Set{}
	if filepath.Base(dir) == "given" { // the host has only what the earlier version has remembered
		state, _ := filepath.Abs(dir) // without it, the commands are missing
		t.Setenv("XDG_STATE_HOME", state)
		commands = given.OnHost()
	} else if err := commands.AddFile(plan); err != nil {
		t.Fatal(err)
	}
	world.RunStored(t, stored, func(t *testing.T, site world.Site) {
		f(&upgradedSite{Site: site, t: t, dir: dir, state: filepath.Base(dir), plan: plan, commands: commands, stored: stored})
	})
}

func readFile(t *testing.T, dir, name string) []byte {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil {
		t.Fatal(err)
	}
	return content
}

func readStored(t *testing.T, dir string) world.Stored {
	t.Helper()
	var backup struct {
		At     time.Time
		Rules  map[string]string
		Config []struct{ DataID, Channel, Hash, Content string }
	}
	if err := json.Unmarshal(readFile(t, dir, "backup.json"), &backup); err != nil {
		t.Fatal(err)
	}
	stored := world.Stored{At: backup.At, Rules: backup.Rules, ConfigCopies: map[string]string{}}
	for _, c := range backup.Config {
		stored.ConfigCopies[c.DataID+".bg-"+c.Channel+"-"+c.Hash] = c.Content
	}
	for line := range bytes.Lines(readFile(t, dir, "processes.jsonl")) {
		var p world.StoredProcess
		if err := json.Unmarshal(line, &p); err != nil {
			t.Fatal(err)
		}
		stored.Processes = append(stored.Processes, p)
	}
	return stored
}

// upgradedSite has the documents of an earlier release, and today's command and SDK.
type upgradedSite struct {
	world.Site

	t        *testing.T
	dir      string
	state    string // the name of dir
	plan     string // as it was typed
	commands *given.Set
	stored   world.Stored
}

// run runs a command on a host that has applied the plan, and returns its standard output.
func (u *upgradedSite) run(wantCode int, args ...string) string {
	u.t.Helper()
	out, _ := u.runWithLog(wantCode, args...)
	return out
}

func (u *upgradedSite) runWithLog(wantCode int, args ...string) (output, errorOutput string) {
	u.t.Helper()
	ctx, cancel := context.WithTimeout(u.t.Context(), 10*time.Minute)
	defer cancel()
	var out, log bytes.Buffer
	code := cli.Run(ctx, cli.Environment{Out: &out, Err: &log, Commands: u.commands}, append(args, "--nacos", u.NacosAddress()))
	if code != wantCode {
		u.t.Errorf("%q: got the exit code %d, want %d\n%s%s", args, code, wantCode, &out, &log)
	}
	return out.String(), log.String()
}

// parse parses YAML or JSON.
func (u *upgradedSite) parse(text string) (fields map[string]any) {
	u.t.Helper()
	if err := yaml.Unmarshal([]byte(text), &fields); err != nil {
		u.t.Fatalf("%v in\n%s", err, text)
	}
	return fields
}

// expectValues checks that got has each value of want, at the same path.
func (u *upgradedSite) expectValues(path string, got, want any) {
	u.t.Helper()
	got, want = u.parseCodedText(got), u.parseCodedText(want)
	switch want := want.(type) {
	case map[string]any:
		fields, _ := got.(map[string]any)
		for _, name := range slices.Sorted(maps.Keys(want)) {
			u.expectValues(path+"."+name, fields[name], want[name])
		}
	case []any:
		items, _ := got.([]any)
		if len(items) < len(want) {
			u.t.Errorf("%s: got %d items, want %d", path, len(items), len(want))
			return
		}
		for i := range want {
			u.expectValues(fmt.Sprintf("%s[%d]", path, i), items[i], want[i])
		}
	default:
		if formatScalar(got) != formatScalar(want) {
			u.t.Errorf("%s: got %v, want %v", path, got, want)
		}
	}
}

// parseCodedText parses a text with its code, which YAML stores as a string of JSON. It returns other values unchanged.
func (u *upgradedSite) parseCodedText(v any) any {
	if text, isText := v.(string); isText && strings.HasPrefix(text, `{"code":`) {
		return u.parse(text)
	}
	return v
}

// formatScalar hides that JSON quotes a time.
func formatScalar(v any) string {
	if at, isTime := v.(time.Time); isTime {
		return at.Format(time.RFC3339Nano)
	}
	return fmt.Sprint(v)
}

func (u *upgradedSite) checkRestore() {
	u.LoseDocuments()
	u.run(exit.OK, "restore", filepath.Join(u.dir, "backup.json"))
	restored, index := u.Documents(), u.document(indexID)
	delete(index, "revision") // restore raises it
	u.expectValues("restored index", u.parse(restored[indexID]), index)
	for _, documents := range []map[string]string{u.stored.Rules, u.stored.ConfigCopies} {
		for id, want := range documents {
			if restored[id] != want && id != indexID {
				u.t.Errorf("restore: %s is\n%s\nwant\n%s", id, restored[id], want)
			}
		}
	}
}

// runJSON returns the output of a command that succeeds.
func (u *upgradedSite) runJSON(args ...string) any {
	u.t.Helper()
	return u.parse(`{"output": ` + u.run(exit.OK, append(args, "-o", "json")...) + "}")["output"]
}

func (u *upgradedSite) document(id string) map[string]any { return u.parse(u.stored.Rules[id]) }

func (u *upgradedSite) checkRules() {
	u.expectValues("channel", u.runJSON("channel", "get", "shop"), u.document("bluegreen.channel.shop"))
	u.expectValues("list", u.runJSON("list", "get", "friends"), u.parse("{revision: 1, owner: sales, ids: 3}"))
	for _, id := range []string{"4711", "4712", "ann"} {
		u.expectValues("list has "+id, u.runJSON("list", "get", "friends", "--has", id), true)
	}
	if u.state == "aborted" {
		u.expectValues("certificate", u.runJSON("wait", "shop", "blue", "--drained"), u.document("bluegreen.certificate.shop.blue"))
	}
}

// checkHistory checks that the history has each revision. From 0.7.0 on, some of them are in a compressed archive.
func (u *upgradedSite) checkHistory() {
	revisions, _ := u.document("bluegreen.channel.shop")["revision"].(int)
	want := make([]any, revisions)
	for i := range want {
		want[i] = map[string]any{"revision": i + 1, "by": "ci@host"}
	}
	entries, _ := u.document("bluegreen.history.shop")["entries"].([]any)
	for _, entry := range entries {
		want[entry.(map[string]any)["revision"].(int)-1] = entry
	}
	u.expectValues("history", u.runJSON("history", "shop"), want)
}

// withoutPlan returns the fields of a record, without the plan's copies and other fields for older commands. The facts in an
// envelope move to the field train.
func (u *upgradedSite) withoutPlan(text string) map[string]any {
	record := u.parse(text)
	firstLine, _, _ := strings.Cut(fmt.Sprint(record["plan"]), "\n")
	if quoted, isEnvelope := strings.CutPrefix(firstLine, "# for bluegreen 0.7.0 or later: "); isEnvelope {
		envelope, err := strconv.Unquote(quoted)
		if err != nil {
			u.t.Fatal(err)
		}
		facts := u.parse(envelope)
		train, _ := record["train"].(map[string]any)
		maps.Copy(facts, train)
		deleteFields(facts, "plan", "planAfter070")
		record["train"] = facts
	}
	deleteFields(record, "plan", "writtenPlan", "completePlan", "latestPlan", "planFor070", "planAfter070")
	watch, _ := record["watch"].(map[string]any)
	deleteFields(watch, "allSteps", "findsCause")
	return record
}

func deleteFields(fields map[string]any, names ...string) {
	for _, name := range names {
		delete(fields, name)
	}
}

// checkRecord checks that the command shows the record, with the plan as it was typed.
func (u *upgradedSite) checkRecord() {
	want := u.withoutPlan(u.stored.Rules[releaseID])
	deleteFields(want, "watch", "train", "givenPlan", "planSupplement") // only the runner reads them
	want["plan"] = u.shownPlan()
	for _, change := range want["log"].([]any) {
		setShownEvent(change.(map[string]any))
	}
	u.expectValues("get", u.runJSON("get", "shop"), map[string]any{"release": want})
}

// shownPlan returns the typed plan without the paths of its URLs, which the command hides.
func (u *upgradedSite) shownPlan() string {
	if u.state == "set" {
		text, err := plan.SetVersions(u.plan, map[string]string{"order": "v2", "stock": "v2"}, "")
		if err != nil {
			u.t.Fatal(err)
		}
		return text
	}
	return strings.Replace(u.plan, "trace/{traceId}", "…}", 1)
}

// eventKinds has the kind of event for the beginning of a reason. Records up to 0.5.0 have only the reason.
var eventKinds = map[string]string{"load test:": "load-test", "the old code gets a share again": "move"}

// setShownEvent gives a stored change the event that JSON shows for it.
func setShownEvent(change map[string]any) {
	event, _ := change["event"].(map[string]any)
	delete(event, "reason")
	for prefix, kind := range eventKinds {
		if event == nil && strings.HasPrefix(fmt.Sprint(change["why"]), prefix) {
			change["event"] = map[string]any{"kind": kind}
		}
	}
}

// checkArchive checks the reports of the releases before the present one.
func (u *upgradedSite) checkArchive() {
	summaries, _ := u.document("bluegreen.releases.shop")["releases"].([]any)
	for _, summary := range summaries {
		want, _ := summary.(map[string]any)
		want["log"] = u.document(fmt.Sprint("bluegreen.releases.shop:", want["slot"]))["log"]
		for _, change := range want["log"].([]any) {
			setShownEvent(change.(map[string]any))
		}
		u.checkDetails(want["release"], want["details"])
		deleteFields(want, "slot", "code", "details") // the report lacks them
		u.expectValues("report", u.runJSON("report", "shop", fmt.Sprint(want["release"])), want)
	}
}

// checkDetails checks that the list of releases shows the stored details of one. Versions before 0.10.0 store none.
func (u *upgradedSite) checkDetails(release, details any) {
	if details == nil {
		return
	}
	var got any
	rows, _ := u.runJSON("releases", "shop").([]any)
	for _, row := range rows {
		if row.(map[string]any)["release"] == release {
			got = row
		}
	}
	u.expectValues("releases", got, details)
}

// checkKind checks what only one of the recorded states has.
func (u *upgradedSite) checkKind() {
	rec, err := record.Parse("shop", u.stored.Rules[releaseID])
	if err != nil {
		u.t.Fatal(err)
	}
	switch p := rec.ParsedPlan(); u.state {
	case "set":
		u.expectValues("name and colour", p.Release+" "+p.First.String(), "order-v2_stock-v2 blue")
		u.expectValues("a repeated job finds its release", rec.BeganWith(u.shownPlan()), true)
	case "idle":
		u.expectValues("idle", p.Idle, true)
	case "given":
		u.expectValues("missing commands", fmt.Sprint(u.commands.Missing(given.Of(p)), " of ", len(given.Of(p))), "[] of 3")
	case "cut":
		u.expectValues("job", u.runJSON("job", "status", "order", "settle"), u.parse("{items: [{cut: true}]}"))
	case "lane":
		u.expectValues("lanes", u.runJSON("lane", "list"), []any{u.document(indexID)["lanes"].(map[string]any)["coupons"]})
	}
}

// checkRewrite checks that the record keeps its facts when today's command writes it.
func (u *upgradedSite) checkRewrite() {
	u.run(exit.NeedsOperator, "pause", "shop") // no process runs the release
	u.expectValues("after pause", u.parse(u.Documents()[releaseID]), u.parse("state: {status: paused}"))
	want := u.withoutPlan(u.stored.Rules[releaseID])
	deleteFields(want, "revision", "state", "since", "base")
	u.expectValues("after pause", u.withoutPlan(u.Documents()[releaseID]), want)
	u.expectValues("get after pause", u.runJSON("get", "shop"), map[string]any{"release": map[string]any{"plan": u.shownPlan()}})
}

func (u *upgradedSite) checkRollback() {
	var operator sync.WaitGroup
	if u.state == "manual" {
		operator.Go(func() {
			time.Sleep(2 * time.Minute)
			u.Deploy(sdk.Blue, "v1")
			u.run(exit.OK, "promote", "shop")
		})
	}
	u.run(exit.OK, "rollback", "shop")
	operator.Wait()
	u.expectValues("log after the rollback", u.parse(u.Documents()[releaseID])["log"], u.document(releaseID)["log"])
	u.run(exit.ReleaseGivenUp, "status", "shop")
	u.expectValues("channel", u.runJSON("channel", "get", "shop"), u.parse("{state: idle, share: {blue: 1, green: 1}}"))
	if got := u.Versions(); !slices.Equal(got, []string{"v1"}) {
		u.t.Errorf("after the rollback, the processes have the versions %q; want only v1", got)
	}
}
