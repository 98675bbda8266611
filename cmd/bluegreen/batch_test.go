package main

import (
	"encoding/json"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestBatchNext(t *testing.T) {
	keep := filepath.Join(t.TempDir(), "last.json")
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		d.mustRun("activate checkout")
		d.expectExit("batch next checkout blue", exit.NotDrained, "blue is full")
		d.mustRun("close checkout blue")
		if got := d.mustRun("batch next checkout blue --keep " + keep); got != "order host - 100 boot0\npayment host - 102 boot2\n" {
			t.Errorf("got\n%s", got)
		}
		d.expectExit("batch next checkout blue --keep "+keep, exit.Blocked, "order/blue host:100 [boot0] outdated has not been restarted yet")
		d.expectExit("batch next checkout green --keep "+keep, exit.Usage, "the file belongs to checkout/blue")
		d.expectExit("batch next checkout blue --alive 1", exit.Refused, "must stay")
		var b store.Batch
		if err := json.Unmarshal([]byte(d.mustRun("batch next checkout blue --service payment -o json")), &b); err != nil || len(b.Processes) != 1 || len(b.Certificate.Roster) != 1 {
			t.Errorf("got %+v, %v", b, err)
		}
		d.expectExit("batch next checkout blue --sizes 0", exit.Usage, "--sizes: each batch must have at least one process")
		d.expectExit("batch next checkout blue --alive many", exit.Usage, "--alive", `"many"`)
		d.expectExit("batch next checkout blue --warm 3s", exit.Usage, "--warm needs --wait")
		d.mustRun("batch next checkout blue --version v1") // returns a batch: the old version is v1 too, and no process has restarted
		d.Upgrade(sdk.Blue, "v1")
		<-time.After(time.Minute) // until the new processes have reported
		d.expectExit("batch next checkout blue --version v1", exit.AllRestarted, "no process is left to restart")
		d.expectExit("batch next checkout blue --version v1 -o json", exit.AllRestarted, `"processes": []`)
	})
}

// The example script restarts one process, then two, and exits.
func TestBatchScript(t *testing.T) {
	tier.Processes(t)
	runInOwnProcess(t, testBatchScript)
}

func testBatchScript(t *testing.T) {
	f := newTestCluster(t)
	for range 2 {
		f.startOrderProcess(sdk.Blue)
	}
	f.mustRun("wait checkout" + fastWaitFlags)
	f.mustRun("close checkout blue" + fastWaitFlags)
	dir := t.TempDir()
	// restart.sh creates a file for each process and waits until the test has restarted it.
	restart := filepath.Join(dir, "restart.sh")
	text := "#!/bin/sh\necho \"$@\" >\"$1/$6.ask\" && mv \"$1/$6.ask\" \"$1/$6.asked\"\nwhile [ -e \"$1/$6.asked\" ]; do sleep 0.05; done\n"
	if err := os.WriteFile(restart, []byte(text), 0o700); err != nil {
		t.Fatal(err)
	}
	type end struct {
		code int
		said string
	}
	done := make(chan end, 1)
	go func() {
		code, said := f.runScript(dir, "1s", "batches.sh", "checkout", "blue", restart, dir)
		done <- end{code, said}
	}()
	for _, want := range []int{1, 2, 0} { // 0: the script must exit
		var asked []string
		for len(asked) < max(want, 1) {
			select {
			case e := <-done:
				if want != 0 || e.code != exit.OK {
					t.Errorf("exit %d, want %d more\n%s", e.code, want, e.said)
				}
				return
			case <-time.After(50 * time.Millisecond):
			}
			asked, _ = filepath.Glob(filepath.Join(dir, "*.asked"))
		}
		if len(asked) != want {
			t.Fatalf("%d are restarted together, want %d", len(asked), want)
		}
		for _, ask := range asked {
			text, err := os.ReadFile(ask)
			if words := strings.Fields(string(text)); err != nil || len(words) != 6 || words[1] != "order" || net.ParseIP(words[3]) == nil {
				t.Errorf("called with %q, %v", text, err)
			}
			if err := f.orderProcesses[strings.TrimSuffix(filepath.Base(ask), ".asked")].Shutdown(t.Context()); err != nil {
				t.Fatal(err)
			}
			f.startOrderProcess(sdk.Blue)
		}
		for _, ask := range asked {
			if err := os.Remove(ask); err != nil {
				t.Fatal(err)
			}
		}
	}
}
