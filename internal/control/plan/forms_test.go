package plan_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var updateFlag = flag.Bool("update", false, "write testdata/forms.txt")

const (
	planHead  = "apiVersion: bluegreen/v1\nchannel: checkout\nrelease: r1\nfirst: blue\nnote: &five 5\n"
	rulesHead = "apiVersion: bluegreen/v1\nchannel: checkout\nrevision: &five 5\nstate: active\nservices: [order]\n" +
		"release: {id: r1, stable: green}\nstage: {blue: full, green: full}\n"
)

// seriesForms has the valid and invalid ways to write the steps of a ramp and the sizes of batches.
var seriesForms = []string{
	"", "~", `""`, "[]", "doubling", "Doubling", `" doubling "`, "fifths", "dubbling", "5", "5%", "0", "0.5", "-1", "0x10",
	"1, 5, 25%", "1，5、25", "5 50", "5, x", `","`, "[5, 50]", `["5 %", 50%]`, "[0.25, 25]", "[50, 5]", "[0]", "[5.125]", "[101%]",
	"[5, x, y]", "[5, ~]", "[[5]]", "[doubling]", "[{a: 1}]", "{a: 1}", "{}", "true", "2027-12-24", "*five", "[*five, 50]", "*unknown",
	"!!str 5", "!!int x", "!!binary NQ==", "!!binary x", "!custom 5", "\n      - 5\n      - 50", "\n      - 5\n      - x", "|\n      5\n      50", "[5, 50",
}

// mappingForms has the valid and invalid ways to write the weights of the rules.
var mappingForms = []string{
	"{blue: 1, green: 99}", "\n  blue: 1\n  green: 99", "{blue: *five, green: 1.0}", "{<<: {blue: 1}, green: 9}", `{blue: "1", green: 9}`,
	"{blue: 1, green:99}", "{blue: 0.5, green: 010}", "{blue: 1, gren: 99}", "{blue: 1, blue: 2}", "{blue: 0, green: 0}", "{blue: 1}",
	"{blue: 1, green: 9, red: 1}", "{<<: 1}", "", "1", "[1, 99]", "{blue: 1", "\n\tblue: 1", "\n  blue：1\n  green: 9", "{blue: 1, green: 9}\n---\na: b",
}

// TestEachFormKeepsItsValueOrError compares what the parsers make of each form with testdata/forms.txt. Plans and
// rules of earlier versions depend on these results, so a change of the YAML library must not change the file.
func TestEachFormKeepsItsValueOrError(t *testing.T) {
	var got strings.Builder
	record := func(field, form string, err error, value func() any) {
		if err != nil {
			fmt.Fprintf(&got, "%s %#q: error: %s\n", field, form, strings.ReplaceAll(err.Error(), "\n", " | "))
			return
		}
		text, err := json.Marshal(value())
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(&got, "%s %#q: %s\n", field, form, text)
	}
	for _, form := range seriesForms {
		text := planHead + "deploy: {command: ./deploy.sh}\nramp:\n  steps: " + form + "\n"
		p, err := plan.Parse(text)
		record("steps", form, err, func() any { return p.Ramp.Steps })
		p = &plan.Plan{}
		record("published steps", form, sdk.Read(text, p), func() any { return p.Ramp.Steps })
		p, err = plan.Parse(planHead + "deploy:\n  command: ./deploy.sh\n  batches:\n    sizes: " + form + "\n")
		record("sizes", form, err, func() any { return p.Deploy.Batches.Sizes })
	}
	for _, form := range mappingForms {
		ch, err := sdk.ParseChannel(rulesHead + "share: " + form + "\n")
		record("share", form, err, func() any { return ch.Share })
		ch, err = sdk.ParseChannelStrict(rulesHead + "share: " + form + "\n")
		record("strict share", form, err, func() any { return ch.Share })
	}

	const path = "testdata/forms.txt"
	if *updateFlag {
		if err := os.WriteFile(path, []byte(got.String()), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	gotLines, wantLines := strings.Split(got.String(), "\n"), strings.Split(string(want), "\n")
	if len(gotLines) != len(wantLines) {
		t.Fatalf("got %d lines, want %d; after you add a form, run this test with -update", len(gotLines), len(wantLines))
	}
	for i, line := range gotLines {
		if line != wantLines[i] {
			t.Errorf("\n got %s\nwant %s", line, wantLines[i])
		}
	}
}
