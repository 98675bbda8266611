package elasticjob

import (
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const jobPath = "/ns/settle"

func TestDrainAndEnableAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestCluster(t)
		w.publish(sdk.Full, sdk.Full)
		defer w.close()
		w.zk.startInstance(jobPath, green1, "1")
		blue := w.zk.startInstance(jobPath, blue1, "1")
		w.zk.startInstance(jobPath, blue2, "1")
		w.zk.put(jobPath+"/servers/"+blue2, "DISABLED", 0) // by an operator
		blue.startShard("1", false)
		w.checkState("before", "settle", Active)
		if got := w.report(); got.Converged != w.revision || got.Work[0].Drained || got.Work[0].Revision != w.revision {
			t.Errorf("before: the report says %+v", got)
		}

		w.publish(sdk.Registered, sdk.Full)
		w.checkServer("drained", "settle", blue1, "DISABLED")
		w.checkServer("drained", "settle", green1, "ENABLED")
		if got := w.checkState("an item runs", "settle", Draining); got.Running != 1 || !strings.Contains(got.String(), "shard 1 on "+blue.id) {
			t.Errorf("an item runs: got %s, want it named", got)
		}
		if got := w.report(); got.Converged != w.revision || got.Work[0].Running != 1 || got.Work[0].Drained {
			t.Errorf("an item runs: the report says %+v", got)
		}
		time.Sleep(time.Minute)
		w.checkState("it still runs", "settle", Draining)
		blue.finishShard("1")
		time.Sleep(2 * time.Second)
		w.checkState("the window", "settle", Draining)
		time.Sleep(10 * time.Second)
		w.checkState("after the window", "settle", Drained)
		if got := w.report(); !got.Work[0].Quiet() || got.Work[0].Starts != 1 || got.Work[0].Kind != sdk.KindJob {
			t.Errorf("drained: the report says %+v", got)
		}

		w.publish(sdk.Full, sdk.Full)
		w.checkServer("back", "settle", blue1, "ENABLED")
		w.checkServer("back", "settle", blue2, "DISABLED")
		w.checkState("back", "settle", Active)
		time.Sleep(2 * reshardRequestDelay) // the drainer checks the shards of the enabled server
		w.checkNotPolling("back")
	})
}

func TestServerStartsDuringDrain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestCluster(t)
		w.publish(sdk.Full, sdk.Full)
		defer w.close()
		w.zk.startInstance(jobPath, green1, "1")
		blue := w.zk.startInstance(jobPath, blue1, "1")
		w.publish(sdk.Out, sdk.Full)
		time.Sleep(20 * time.Second)
		w.checkState("drained", "settle", Drained)
		blue.endSession()
		synctest.Wait()
		w.log.readAndReset()
		w.zk.startInstance(jobPath, blue1, "2") // no time passes in between
		w.checkServer("started again", "settle", blue1, "DISABLED")
		w.checkState("started again", "settle", Drained)
		if reported := w.log.readAndReset(); strings.Contains(reported, "draining") {
			t.Errorf("started again: it was told in between that it is not drained:\n%s", reported)
		}
		w.zk.startInstance(jobPath, blue2, "1")
		w.checkServer("a new server", "settle", blue2, "DISABLED")
		w.zk.put("/ns/late/config", "monitorExecution: true", 0)
		synctest.Wait() // let the drainer see the job without servers
		w.zk.startInstance("/ns/late", green1, "1")
		w.zk.startInstance("/ns/late", blue1, "1")
		w.checkServer("a new job", "late", blue1, "DISABLED")
		w.checkState("a new job", "late", Draining)
		w.zk.removeAll("/ns/late")
		synctest.Wait()
		if got := len(w.drainer.Status().Jobs); got != 2 {
			t.Errorf("a deleted job: %d entries, want one for each colour of the other job", got)
		}
		w.publish(sdk.Full, sdk.Full)
		w.checkServer("back", "settle", blue1, "ENABLED")
		w.checkServer("back", "settle", blue2, "ENABLED")
	})
}

// TestNewDrainerResumesAfterCrash checks that a new drainer knows the servers that the previous one has disabled.
func TestNewDrainerResumesAfterCrash(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestCluster(t)
		w.publish(sdk.Full, sdk.Full)
		w.zk.startInstance(jobPath, green1, "1")
		w.zk.startInstance(jobPath, blue1, "1")
		w.zk.startInstance(jobPath, blue2, "1")
		w.zk.put(jobPath+"/servers/"+blue2, "DISABLED", 0)
		w.publish(sdk.Out, sdk.Full)
		w.close()
		w.publish(sdk.Full, sdk.Full)
		w.checkServer("nobody there", "settle", blue1, "DISABLED")
		w.open()
		defer w.close()
		w.checkServer("a new drainer", "settle", blue1, "ENABLED")
		w.checkServer("a new drainer", "settle", blue2, "DISABLED")
		if names, _, _ := w.zk.Children(disableRecordsRoot + "/ns/settle"); len(names) != 0 {
			t.Errorf("still recorded: %v", names)
		}
	})
}

func TestLastServerIsNotDisabled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestCluster(t)
		w.publish(sdk.Full, sdk.Full)
		defer w.close()
		w.zk.startInstance(jobPath, blue1, "1")
		w.publish(sdk.Registered, sdk.Full)
		w.checkServer("the only one", "settle", blue1, "ENABLED")
		w.checkState("the only one", "settle", Held)
		if got := w.report(); got.Converged == w.revision || !strings.Contains(strings.Join(message.Strings(got.Blind), ""), "settle: 10.0.0.1: the server is not disabled") {
			t.Errorf("the report says %+v, want it blind", got)
		}
		w.zk.startInstance(jobPath, green1, "1")
		w.checkServer("no more", "settle", blue1, "DISABLED")
	})
}

func TestUnreachableZooKeeperMakesStatusUnknown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestCluster(t)
		w.publish(sdk.Full, sdk.Full)
		defer w.close()
		w.zk.startInstance(jobPath, green1, "1")
		w.zk.startInstance(jobPath, blue1, "1")
		w.publish(sdk.Out, sdk.Full)
		time.Sleep(20 * time.Second)
		w.checkState("before", "settle", Drained)
		w.zk.mu.Lock()
		hang := make(chan struct{})
		w.zk.unblockCalls = hang
		w.zk.mu.Unlock()
		time.Sleep(8 * time.Second)
		w.checkState("not for long", "settle", Drained)
		time.Sleep(4 * time.Second)
		w.checkState("silent", "settle", Unknown)
		if err := w.drainer.Status().Err; err == nil || !strings.Contains(err.Error(), "is unreachable") {
			t.Errorf("silent: got %v", err)
		}
		if got := w.report(); got.Work[0].Drained || got.Converged == w.revision {
			t.Errorf("silent: the report says %+v", got)
		}
		w.zk.mu.Lock()
		w.zk.unblockCalls = nil
		w.zk.mu.Unlock()
		close(hang)
		time.Sleep(time.Second)
		w.checkState("back, and nothing has changed meanwhile", "settle", Drained)
		if got := w.report(); !got.Work[0].Drained || got.Converged != w.revision {
			t.Errorf("back: the report says %+v", got)
		}
	})
}

// TestServerDisabledByOperatorStaysDisabled checks a server that an operator disables just before the drainer does: it
// stays disabled after the drain.
func TestServerDisabledByOperatorStaysDisabled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestCluster(t)
		defer w.close()
		w.publish(sdk.Full, sdk.Full)
		w.zk.startInstance(jobPath, green1, "1")
		w.zk.startInstance(jobPath, blue1, "1")
		w.zk.mu.Lock()
		w.zk.beforeWrite = func() { w.zk.put(jobPath+"/servers/"+blue1, "DISABLED", 0) }
		w.zk.mu.Unlock()
		w.publish(sdk.Out, sdk.Full)
		time.Sleep(20 * time.Second)
		w.checkState("drained", "settle", Drained)
		w.publish(sdk.Full, sdk.Full)
		w.checkServer("back", "settle", blue1, "DISABLED")
	})
}

// TestServersKeepStateWithoutRules checks that servers keep their state until rules have been read.
func TestServersKeepStateWithoutRules(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestCluster(t)
		w.close()
		w.zk.startInstance(jobPath, green1, "1")
		w.zk.startInstance(jobPath, blue1, "1")
		w.source.SetError(errors.New("no answer"))
		w.open(func(c *Config) { c.DisableAll = true }) // so that no other condition prevents disabling
		defer w.close()
		w.checkServer("no answer yet", "settle", blue1, "ENABLED")
		time.Sleep(2 * time.Minute) // longer than the client waits at its start
		w.checkServer("no answer", "settle", blue1, "ENABLED")
		w.checkServer("no answer", "settle", green1, "ENABLED")
	})
}

// TestServerJoinsDuringCheck covers the first server of a colour that joins during a check.
func TestServerJoinsDuringCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestCluster(t)
		defer w.close()
		w.publish(sdk.Out, sdk.Full)
		w.zk.startInstance(jobPath, green1, "1")
		w.zk.startInstance(jobPath, green2, "1")
		w.checkServer("green", "settle", green1, "ENABLED")
		var once sync.Once
		w.zk.onRead(func(path string) {
			if path == jobPath+"/instances" { // is read after the servers
				once.Do(func() { w.zk.startInstance(jobPath, blue1, "1") })
			}
		})
		w.zk.remove(jobPath + "/instances/" + green2 + "@-@1") // triggers a check and consumes the watch
		w.checkServer("seen by its instance only", "settle", blue1, "DISABLED")
	})
}

// TestSessionLostDuringCheck covers a session that ends during a check, so that the mark and the
// instance disappear together.
func TestSessionLostDuringCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestCluster(t)
		defer w.close()
		w.zk.startInstance(jobPath, green1, "1")
		blue := w.zk.startInstance(jobPath, blue1, "1")
		blue.startShard("0", false)
		w.publish(sdk.Out, sdk.Full)
		w.checkState("it runs", "settle", Draining)
		var once sync.Once
		w.zk.onRead(func(path string) {
			if path == jobPath+"/sharding" {
				once.Do(blue.endSession)
			}
		})
		time.Sleep(time.Minute)
		if got := w.checkState("the session is lost", "settle", Unknown).String(); !strings.Contains(got, "shard 0 on "+blue.id) {
			t.Errorf("got %s, want item and node", got)
		}
		w.zk.startInstance(jobPath, blue1, "2")
		time.Sleep(time.Second)
		w.checkState("started again", "settle", Drained)
	})
}

func TestPermissionErrorsAreReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestCluster(t)
		w.publish(sdk.Full, sdk.Full)
		defer w.close()
		w.zk.startInstance(jobPath, green1, "1")
		w.zk.startInstance(jobPath, blue1, "1")
		w.zk.failCalls(zk.ErrNoAuth)
		w.publish(sdk.Out, sdk.Full)
		got := w.checkState("no rights", "settle", Unknown)
		if !strings.Contains(got.String(), "not authenticated") {
			t.Errorf("got %q, want the cause", got)
		}
		w.zk.failCalls(nil)
		time.Sleep(20 * time.Second)
		w.checkState("with rights", "settle", Drained)
		w.zk.removeAll("/ns")
		time.Sleep(time.Second)
		if err := w.drainer.Status().Err; !errors.Is(err, zk.ErrNoNode) || !strings.Contains(err.Error(), `"ns"`) {
			t.Errorf("the namespace is gone: got %v", err)
		}
	})
}

func TestClearRemovesRunMarks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestCluster(t)
		w.publish(sdk.Full, sdk.Full)
		defer w.close()
		w.zk.startInstance(jobPath, green1, "1")
		blue := w.zk.startInstance(jobPath, blue1, "1")
		blue.startShard("3", true)
		w.publish(sdk.Out, sdk.Full)
		if err := w.drainer.Clear("settle", 3); !errors.Is(err, errLive) {
			t.Errorf("while it runs: got %v, want it refused", err)
		}
		blue.endSession()
		time.Sleep(15 * time.Second)
		if got := w.checkState("killed", "settle", Stuck).String(); !strings.Contains(got, "shard 3 on "+blue.id) {
			t.Errorf("killed: got %s, want item and node", got)
		}
		if err := w.drainer.Clear("settle", 3); err != nil {
			t.Error(err)
		}
		time.Sleep(15 * time.Second)
		w.checkState("cleared", "settle", Drained)
	})
}

func TestReleaseReenablesServers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestCluster(t)
		w.publish(sdk.Full, sdk.Full)
		w.zk.startInstance(jobPath, green1, "1")
		w.zk.startInstance(jobPath, blue1, "1")
		w.zk.startInstance(jobPath, blue2, "1")
		w.zk.put(jobPath+"/servers/"+blue2, "DISABLED", 0)
		w.publish(sdk.Out, sdk.Full)
		w.close()
		everybody := testConfig(t, func(c *Config) { c.ColorOf = func(string) sdk.Color { return sdk.Blue } })
		if n, err := w.drainer.tree.reenableServers(everybody); n != 1 || err != nil {
			t.Errorf("got %d, %v, want one server", n, err)
		}
		w.checkServer("released", "settle", blue1, "ENABLED")
		w.checkServer("released", "settle", blue2, "DISABLED")
	})
}

func TestFollowRejectsInvalidClients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestCluster(t)
		w.publish(sdk.Full, sdk.Full)
		defer w.close()
		for _, id := range []sdk.Identity{{Service: "order"}, {Service: "order", Color: sdk.Blue}} {
			client := sdktest.NewClient(t, id, w.source)
			if err := w.drainer.Follow(client); err == nil {
				t.Errorf("%s: followed", id.Color)
			}
			if err := client.Shutdown(t.Context()); err != nil {
				t.Error(err)
			}
		}
	})
}
