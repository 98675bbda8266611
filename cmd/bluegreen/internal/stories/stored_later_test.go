package stories

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// waitingRelease has a release that waits for its acceptance, and an earlier one in the archive.
const waitingRelease = "testdata/stored/0.10.0/waiting"

// editYAML returns a document after edit has changed its mapping at a path, such as log.0.
func editYAML(t *testing.T, text, path string, edit func(fields map[string]any)) string {
	t.Helper()
	var root any
	if err := yaml.Unmarshal([]byte(text), &root); err != nil {
		t.Fatal(err)
	}
	at := root
	for _, name := range strings.FieldsFunc(path, func(r rune) bool { return r == '.' }) {
		if i, err := strconv.Atoi(name); err == nil {
			at = at.([]any)[i]
		} else {
			at = at.(map[string]any)[name]
		}
	}
	edit(at.(map[string]any))
	edited, err := sdk.Render(root)
	if err != nil {
		t.Fatal(err)
	}
	return edited
}

func writeFile(t *testing.T, name, content string) string {
	t.Helper()
	name = filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

// placesOfLaterFields has, for each stored kind, the mappings that get a field.
var placesOfLaterFields = map[string][]string{
	releaseID:                   {"", "state", "facts", "watch", "watch.tally", "train", "code.blue", "log.0", "log.1.event", "facts.drains.0"},
	"bluegreen.releases.shop":   {"", "releases.0", "releases.0.details"},
	"bluegreen.releases.shop:0": {"", "facts"},
	"bluegreen.channel.shop":    {"", "release", "publish", "entry.0"},
	indexID:                     {"", "settings"},
	"bluegreen.history.shop":    {""},
}

func TestStoredDataKeepsTheFieldsOfALaterVersion(t *testing.T) {
	stored := readStored(t, waitingRelease)
	for id, paths := range placesOfLaterFields {
		for _, path := range paths {
			stored.Rules[id] = editYAML(t, stored.Rules[id], path, func(fields map[string]any) { fields["later"] = "in/" + path + "/" })
		}
	}
	const rosterID, historyID = "bluegreen.roster.shop", "bluegreen.history.shop"
	stored.Rules[rosterID] += "later: is only read\n"
	stored.Rules[historyID] = editYAML(t, stored.Rules[historyID], "", func(fields map[string]any) {
		entries := fields["entries"].([]any)
		entries[len(entries)-1].(map[string]any)["later"] = "in/entry/"
	})
	gray := writeFile(t, "gray.yaml", "entry: [{name: qa, color: blue, when: [{attribute: user, in: [qa]}]}, {name: friends, color: blue, owner: sales, when: [{attribute: user, list: friends}]}]")
	backup, ids := filepath.Join(t.TempDir(), "backup.json"), writeFile(t, "ids.txt", "1\n")
	runUpgraded(t, waitingRelease, stored, func(u *upgradedSite) {
		places := maps.Clone(placesOfLaterFields)
		run := func(wantCode int, args ...string) {
			u.t.Helper()
			u.run(wantCode, args...)
			documents := u.Documents()
			for _, id := range slices.Sorted(maps.Keys(places)) {
				for _, path := range places[id] {
					if !strings.Contains(documents[id], "in/"+path+"/") {
						u.t.Fatalf("%q has dropped the field in %q of %s:\n%s", args, path, id, documents[id])
					}
				}
			}
		}
		run(exit.NeedsOperator, "pause", "shop")
		u.expectValues("note", u.parse(u.Documents()[releaseID]), u.parse("kept: {changed: [log, revision, since, state.status]}"))
		run(exit.NeedsOperator, "resume", "shop")
		run(exit.OK, "gray", "set", "shop", gray)
		run(exit.OK, "undo", "shop")
		run(exit.OK, "list", "put", "others", ids, "--owner", "sales")
		run(exit.OK, "lane", "set", "coupons", "order")
		run(exit.OK, "repair", "shop")
		run(exit.OK, "backup", backup)
		u.LoseDocuments()
		run(exit.OK, "restore", backup)
		run(exit.OK, "abort", "shop")
		run(exit.OK, "rollback", "shop")
		run(exit.OK, "channel", "set", "shop", "--when-empty", "fail")
		if history := u.run(exit.OK, "history", "shop", "-o", "json"); !strings.Contains(history, "in/entry/") || strings.Contains(u.Documents()[historyID], "in/entry/") {
			u.t.Errorf("want the field of the entry in the archive of the history, got\n%s", history)
		}
		if out, log := u.runWithLog(exit.OK, "lint"); !strings.Contains(out+log, "unknown-field") {
			u.t.Errorf("want a warning of lint, got\n%s%s", out, log)
		}

		places["bluegreen.releases.shop:1"] = places[releaseID] // the next release moves the record to the archive
		delete(places, releaseID)
		run(exit.OK, "apply", writeFile(t, "next.yaml", strings.NewReplacer("release: v2", "release: v3\nidle: true", "manual: true", "manual: false").Replace(u.plan)))
		if next := u.Documents()[releaseID]; strings.Contains(next, "later") {
			u.t.Errorf("the next release has inherited fields:\n%s", next)
		}
	})
}

func TestStoredDataWithALaterPlanGoesOnlyBack(t *testing.T) {
	for field, edit := range map[string]func(record map[string]any){
		"verify.quorum": func(r map[string]any) {
			r["plan"] = strings.Replace(r["plan"].(string), "verify: {", "verify: {quorum: 2, ", 1)
		},
		"gates[0].lag":    func(r map[string]any) { r["plan"] = r["plan"].(string) + "gates: [{name: kafka, lag: {max: 5}}]\n" },
		"keepWarm":        func(r map[string]any) { r["planSupplement"].(map[string]any)["keepWarm"] = true },
		"bluegreen/v1.27": func(r map[string]any) { r["apiVersion"] = "bluegreen/v1.27" },
	} {
		t.Run(field, func(t *testing.T) {
			stored := readStored(t, waitingRelease)
			stored.Rules[releaseID] = editYAML(t, stored.Rules[releaseID], "", func(record map[string]any) {
				record["program"] = "0.27.0"
				edit(record)
			})
			runUpgraded(t, waitingRelease, stored, func(u *upgradedSite) {
				expectNamed := func(wantCode int, args ...string) {
					u.t.Helper()
					if out, log := u.runWithLog(wantCode, args...); !strings.Contains(out+log, field) || !strings.Contains(out+log, "0.27.0") {
						u.t.Errorf("%q names not both the field and the version:\n%s%s", args, out, log)
					}
				}
				expectNamed(exit.NeedsOperator, "status", "shop")
				for _, args := range [][]string{{"run", "shop"}, {"promote", "shop"}, {"apply", filepath.Join(u.dir, "plan.yaml")}} {
					expectNamed(exit.Refused, args...)
				}
				u.expectValues("record after the refusals", u.Documents()[releaseID], stored.Rules[releaseID])
				u.run(exit.OK, "abort", "shop")
				expectNamed(exit.Refused, "retry", "shop")
				u.checkRollback()
			})
		})
	}
}
