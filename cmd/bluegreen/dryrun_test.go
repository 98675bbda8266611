package main

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// A dry run shows every document that the command would write, but writes none.
func TestDryRun(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		tests := []struct {
			line string
			want []string
		}{
			{"channel create checkout --services order,payment", []string{"would write bluegreen.channel.checkout\n+ apiVersion", "+ services: [order, payment]", "would write bluegreen.index\n"}},
			{"channel set checkout --when-empty fail", []string{"would write bluegreen.channel.checkout\n", "- whenEmpty: other", "+ whenEmpty: fail"}},
			{"settings --jitter-max 1s", []string{"would write bluegreen.index\n", "+   jitterMax: 1s"}},
			{"activate checkout", []string{"- state: idle\n+ state: active", "+   order: checkout"}},
			{"share checkout 1:9", []string{"- share: {blue: 1, green: 1}\n+ share: {blue: 1, green: 9}"}},
			{"close checkout blue", []string{
				"+ share: {blue: 0, green: 9}", "+ stage: {blue: registered, green: full}", "+ stage: {blue: out, green: full}", "would write bluegreen.certificate.checkout.blue",
			}},
			{"open checkout blue", []string{"+ stage: {blue: registered, green: full}"}},
			{"abort checkout blue", []string{"+ stage: {blue: out, green: full}"}},
			{"open checkout blue", nil},
			{"share checkout 1:1", []string{"+ stage: {blue: consuming, green: full}"}},
			{"undo checkout", []string{"undo to revision", "+ share: {blue: 0, green: 9}"}},
			{"promote checkout blue", []string{"+ stage: {blue: full, green: full}"}},
			{"finish checkout", []string{"+ state: idle"}},
			{"repair checkout", []string{"would write bluegreen.channel.checkout"}},
			{"channel delete checkout", []string{"- services: [order, payment]\n+ services: []"}},
		}
		for _, tt := range tests {
			before, err := json.Marshal(d.readDocuments())
			if err != nil {
				t.Fatal(err)
			}
			began := time.Now()
			out := d.mustRun(tt.line + " --dry-run")
			if took := time.Since(began); took > 5*time.Second {
				t.Errorf("%s: took %s", tt.line, took)
			}
			after, err := json.Marshal(d.readDocuments())
			if err != nil || string(before) != string(after) {
				t.Errorf("%s: has written: %s\n%s", tt.line, before, after)
			}
			for _, want := range tt.want {
				if !strings.Contains(out, want) {
					t.Errorf("%s: want %q in\n%s", tt.line, want, out)
				}
			}
			if tt.line != "undo checkout" {
				d.mustRun(tt.line)
			}
		}
	})
}

// readDocuments returns the contents of the documents that the commands write.
func (d *testCLI) readDocuments() map[string]string {
	d.t.Helper()
	docs := map[string]string{}
	for _, id := range []string{catalog.Index, sdk.ChannelDataID("checkout"), catalog.History + "checkout", "bluegreen.release.checkout"} {
		text, err := d.backend.Load(d.t.Context(), id)
		if err != nil {
			d.t.Fatal(err)
		}
		docs[id] = text
	}
	return docs
}

func TestDryRunPrintsChanges(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		if out := d.mustRun("apply --dry-run " + writePlanFile(t, manualPlan)); !strings.Contains(out, "would write bluegreen.release.checkout") {
			t.Errorf("got %s", out)
		}
		d.expectExit("status checkout", exit.Failed, "no release")
		signed := manualPlan + "notify: [{url: 'http://127.0.0.1:1', secretFromEnv: BLUEGREEN_TEST_UNSET}]\n"
		d.expectExit("apply "+writePlanFile(t, signed), exit.Usage, "notify[0].secretFromEnv: the variable BLUEGREEN_TEST_UNSET is not set")
		d.mustRun("activate checkout")
		var writes []session.DocumentChange
		if err := json.Unmarshal([]byte(d.mustRun("share checkout 1:3 --dry-run -o json")), &writes); err != nil || len(writes) < 2 || writes[0].DataID != "bluegreen.channel.checkout" {
			t.Errorf("got %+v, %v", writes, err)
		}
		if out := d.mustRun("activate checkout --dry-run"); out != "nothing would be written\n" {
			t.Errorf("got %s", out)
		}
		d.expectExit("open checkout blue --dry-run --replicas order=7", exit.OK, "nothing would be written", "would wait for converged: order/blue short 1 of 7 processes")
		d.expectExit("promote checkout blue --dry-run", exit.OK)
		d.expectExit("share checkout 0:0 --dry-run", exit.Refused, "both shares are 0")
		d.expectExit("get checkout --dry-run", exit.Usage, "unknown flag")
	})
}

// checkHistory checks the history of a completed release.
func (d *testCLI) checkHistory() {
	d.t.Helper()
	out := d.mustRun("history checkout")
	for _, want := range []string{"release r1\n", "ann@desk", "promote", "deploy to blue by hand", "ready"} {
		if !strings.Contains(out, want) {
			d.t.Errorf("want %q in\n%s", want, out)
		}
	}
	if out := d.mustRun("history checkout --diff"); !strings.Contains(out, "- state: idle\n+ state: active") {
		d.t.Errorf("got\n%s", out)
	}
	if out := d.mustRun("history checkout --revision 2 --diff"); strings.Count(out, "revision 2 ") != 1 || strings.Contains(out, "revision 3 ") {
		d.t.Errorf("got\n%s", out)
	}
	var all []status.Audited
	if err := json.Unmarshal([]byte(d.mustRun("history checkout --diff -o json")), &all); err != nil || len(all) < 10 || all[1].Before != all[0].Document {
		d.t.Errorf("got %d entries, %v", len(all), err)
	}
	if slices.ContainsFunc(all, func(e status.Audited) bool { return !e.Step.IsZero() }) {
		d.t.Error("the output for programs has the codes of notes")
	}
	d.expectExit("history checkout --revision 999", exit.Failed, "revision 999 is not in the history")
	d.expectExit("undo checkout --to-revision 3", exit.Refused, "bluegreen rollback checkout")
	d.expectExit("undo checkout --to-revision -1", exit.Usage, "--to-revision -1")
}
