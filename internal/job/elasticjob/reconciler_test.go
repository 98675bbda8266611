package elasticjob

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/bluegreen-go/bluegreen/sdk"
)

const reshardRequest = jobPath + "/leader/sharding/necessary"

// enableDuringResharding ends the drain of blue while the leader assigns the only shard to green.
func (w *testCluster) enableDuringResharding() {
	w.t.Helper()
	green := w.zk.startInstance(jobPath, green1, "1")
	w.zk.startInstance(jobPath, blue1, "1")
	w.zk.put(jobPath+"/sharding/0/instance", green.id, 0)
	w.publish(sdk.Out, sdk.Full)
	w.zk.put(reshardRequest, "", 0)
	w.publish(sdk.Full, sdk.Full)
	w.checkServer("after the drain", "settle", blue1, "ENABLED")
}

// finishResharding takes the steps of the leader, and leaves the shards as they are.
func (w *testCluster) finishResharding() {
	w.zk.put(jobPath+"/leader/sharding/processing", "", 0)
	synctest.Wait()
	w.zk.remove(reshardRequest)
	w.zk.remove(jobPath + "/leader/sharding/processing")
}

// checkNotPolling fails the test if the drainer still polls a job.
func (w *testCluster) checkNotPolling(what string) {
	w.t.Helper()
	reads := w.zk.countReads()
	time.Sleep(time.Minute)
	if n := w.zk.countReads() - reads; n > 130 {
		w.t.Errorf("%s: %d reads in a minute, want no more than the list of jobs", what, n)
	}
}

// TestReshardsWhenLeaderMissesEnabledServer checks that the drainer returns to a job although no colour is
// drained. The leader finishes a resharding only at the next trigger time, which may be hours away.
func TestReshardsWhenLeaderMissesEnabledServer(t *testing.T) {
	for _, lasts := range []time.Duration{0, time.Hour} {
		t.Run(fmt.Sprint("resharding lasts ", lasts), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newTestCluster(t)
				defer w.close()
				w.enableDuringResharding()
				if lasts > 0 {
					time.Sleep(lasts)
					w.checkNotPolling("during the resharding")
				}
				w.finishResharding()
				time.Sleep(2 * reshardRequestDelay)
				if !w.zk.has(reshardRequest) {
					t.Fatal("blue has no shard, and no resharding is requested")
				}
				w.finishResharding()
				time.Sleep(2 * reshardRequestDelay)
				w.checkNotPolling("after the second resharding")
				if w.zk.has(reshardRequest) {
					t.Error("resharding is requested again for a job with fewer shards than instances")
				}
			})
		})
	}
}

func TestRetriesReshardingRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestCluster(t)
		defer w.close()
		w.enableDuringResharding()
		w.finishResharding()
		w.zk.failWrites(zk.ErrConnectionClosed)
		time.Sleep(time.Minute)
		w.zk.failWrites(nil)
		time.Sleep(2 * reshardRequestDelay)
		if !w.zk.has(reshardRequest) {
			t.Error("a failed request for resharding was not repeated")
		}
	})
}

func TestIdleAfterEnablingWithStaticSharding(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestCluster(t)
		defer w.close()
		w.zk.put(jobPath+"/config", "monitorExecution: true\nstaticSharding: true\n", 0)
		w.enableDuringResharding()
		w.finishResharding()
		time.Sleep(2 * reshardRequestDelay)
		w.checkNotPolling("after the drain")
		if w.zk.has(reshardRequest) {
			t.Error("resharding is requested for a job with static sharding")
		}
	})
}
