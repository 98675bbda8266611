package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/input/fields"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/job"
	jobnacos "github.com/bluegreen-go/bluegreen/job/nacos"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const migrationDocument = "apiVersion: bluegreen/v1\nepoch: 0\nmarks: []\nentries: []\nprepared: [{group: g, topic: t}]\nrevision: 1\n"

// deleteAllDocuments removes all documents, and waits until the processes have noticed it.
func (d *testCLI) deleteAllDocuments() {
	ids, _ := d.backend.List(d.t.Context())
	for _, id := range ids {
		d.backend.Put(id, "")
	}
	<-time.After(2 * time.Minute)
}

func TestRecoveryAfterDataLoss(t *testing.T) {
	file := filepath.Join(t.TempDir(), "backup.json")
	for _, way := range []string{"repair checkout", "restore " + file} {
		withCLI(t, func(t *testing.T, d *testCLI) {
			d.mustRun("channel create checkout --services order,payment")
			d.mustRun("settings --jitter-max 2s")
			d.mustRun("backup " + file) // it is outdated after the next line
			d.backend.Put(catalog.Migrations, migrationDocument)
			mq.Follow(d.Clients["boot0"])
			d.mustRun("activate checkout")
			d.mustRun("close checkout blue")
			d.deleteAllDocuments()
			d.expectExit("lint", exit.ProblemsFound, "a revision that Nacos has lost", "bluegreen restore", catalog.Migrations)
			d.expectExit("get checkout", exit.Failed, "bluegreen repair")
			d.expectExit("channel create checkout --services order", exit.Failed, "still follow this channel")
			d.expectExit("backup "+file, exit.Failed, "a revision that Nacos has lost")

			d.mustRun(way)
			if got := d.mustRun("get checkout"); !strings.Contains(got, "active") || !strings.Contains(got, " out ") {
				t.Errorf("%s: got %s, want blue out", way, got)
			}
			if got, _ := d.backend.Load(t.Context(), catalog.Migrations); got != migrationDocument {
				t.Errorf("%s: the migration history is %q", way, got)
			}
			if got := d.mustRun("settings"); !strings.Contains(got, "2s") {
				t.Errorf("%s: got %s, want the earlier setting", way, got)
			}
			d.mustRun("close checkout blue")
			d.mustRun("lint")
		})
	}
}

func TestRestoreOfAListThatIsLargerThanAnyRules(t *testing.T) {
	var ids strings.Builder
	for i := 0; ids.Len() < 4*fields.MaxSize; i++ {
		fmt.Fprintf(&ids, "%x\n", sha256.Sum256(fmt.Append(nil, i)))
	}
	list, file := writeTempFile(t, "ids", ids.String()), filepath.Join(t.TempDir(), "backup.json")
	withCLI(t, func(t *testing.T, d *testCLI) {
		d.mustRun("list put friends " + list + " --owner sales")
		want := d.mustRun("list get friends")
		d.mustRun("backup " + file)
		d.deleteAllDocuments()
		d.mustRun("restore " + file)
		if got := d.mustRun("list get friends"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestRestoreOfActiveChannelNeedsProcessReports(t *testing.T) {
	file := filepath.Join(t.TempDir(), "backup.json")
	withCLI(t, func(t *testing.T, d *testCLI) {
		d.mustRun("channel create checkout --services order,payment")
		d.mustRun("activate checkout")
		d.mustRun("backup " + file)
		for boot := range d.Clients {
			d.Stop(boot)
		}
		d.deleteAllDocuments()
		d.expectExit("restore "+file, exit.Refused, "unchecked", "--force")
		d.expectExit("get checkout", exit.Failed, "no such channel")
		for _, id := range []string{catalog.Index, "bluegreen.history.checkout"} {
			if got, _ := d.backend.Load(t.Context(), id); got != "" {
				t.Errorf("the refused restore has written %s", id)
			}
		}
		d.mustRun("restore --force " + file)
		if got := d.mustRun("channel list"); !strings.Contains(got, "active") {
			t.Errorf("got %s, want the active channel", got)
		}
		for content, want := range map[string]string{
			"channel: checkout": "not a bluegreen backup file",
			`{"apiVersion": "bluegreen/v1", "rules": {"bluegreen.index": "{"}}`:               "bluegreen.index in the backup",
			`{"apiVersion": "bluegreen/v1", "rules": {"bluegreen.index": "{", "app": "a=b"}}`: "not a valid bluegreen document",
		} {
			if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
			if code, _, errs := d.run("restore " + file); code == exit.OK || !strings.Contains(errs, want) {
				t.Errorf("%s: exit %d, %s; want %q", content, code, errs, want)
			}
		}
	})
}

func TestMoveToAnotherNacos(t *testing.T) {
	tier.Processes(t)
	runInOwnProcess(t, testMoveToAnotherNacos)
}

func testMoveToAnotherNacos(t *testing.T) {
	from, to, file := devstack.RunT(t), devstack.RunT(t), filepath.Join(t.TempDir(), "backup.json")
	must := func(srv *devstack.Server, line string) string {
		t.Helper()
		var out, errs bytes.Buffer
		if code := cli.Run(t.Context(), cli.Environment{Out: &out, Err: &errs}, append(strings.Fields(line), "--nacos", srv.Addr())); code != exit.OK {
			t.Fatalf("bluegreen %s: exit %d\n%s%s", line, code, &out, &errs)
		}
		return out.String()
	}
	put := func(group, id, content string) {
		t.Helper()
		if err := from.Publish(group, id, content); err != nil {
			t.Fatal(err)
		}
	}
	must(from, "channel create checkout --services order")
	put(sdk.Group, catalog.Migrations, migrationDocument)
	put(sdk.Group, "application.yaml", "not: ours")
	jobID := job.DataID("order", "settle")
	put(jobnacos.Group, jobID, "apiVersion: bluegreen/v1\nrevision: 4\ndefinition: {items: 1}\nsince: 2020-01-01T00:00:00Z\nhold: {by: ann}\n")
	must(from, "backup "+file)
	got := must(to, "restore "+file)
	for _, id := range []string{catalog.Index, sdk.ChannelDataID("checkout"), catalog.Migrations, jobID} {
		if !strings.Contains(got, "from the backup     "+id+"\n") {
			t.Errorf("%s was not restored:\n%s", id, got)
		}
	}
	text, _ := to.Config(jobnacos.Group, jobID)
	if a, err := job.ParseAgreement(text); err != nil || a.Hold == nil || a.Since.Year() == 2020 {
		t.Errorf("got job %+v, %v; want its hold, and past trigger times as handled", a, err)
	}
	must(to, "get checkout")
	if again := must(to, "restore "+file); strings.Contains(again, "from the") || strings.Contains(got, "application.yaml") {
		t.Errorf("got %s and then %s, want only our documents, written once", got, again)
	}
}

// reconnectingBackend has no reports until a time.
type reconnectingBackend struct {
	*store.Memory
	until time.Time
}

func (b reconnectingBackend) Agents(ctx context.Context) ([]sdk.Report, error) {
	if time.Now().Before(b.until) {
		return nil, nil
	}
	return b.Memory.Agents(ctx)
}

func TestRepairWaitsForProcessesThatReconnect(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		d.mustRun("channel create checkout --services order,payment")
		d.mustRun("activate checkout")
		d.deleteAllDocuments()
		doc, err := store.New(reconnectingBackend{d.backend, time.Now().Add(30 * time.Second)}).Repair(t.Context(), "checkout")
		if err != nil || !doc.IsActive() {
			t.Errorf("got %+v, %v; want the active channel", doc.Channel, err)
		}
	})
}
