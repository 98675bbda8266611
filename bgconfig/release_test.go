package bgconfig

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const rampStep = "share blue=1 green=7"

func TestReleaseReachesOneColorAtATime(t *testing.T) {
	withCluster(t, func(c *cluster) {
		c.begin("new", withConfig)
		c.runUntilStep("code on blue")
		c.wantUsed("", "", "")
		c.runUntilStep("code on green")
		c.wantUsed("new", "", "")
		c.runUntilStep("finish")
		c.wantUsed("new", "new", "")
		c.runTo(record.Completed, "")
		c.nacos.configs.Put(dataID, "edited")
		c.wantUsed("new edited", "new edited", "new edited")

		c.begin("newer", withConfig)
		c.runTo(record.Completed, "")
		if ids, _ := c.nacos.configs.List(c.t.Context()); len(ids) != 3 {
			t.Errorf("got the documents %q, want the original and two copies", ids)
		}
	})
}

func TestLostPushDoesNotBringTheOldOriginalBack(t *testing.T) {
	withCluster(t, func(c *cluster) {
		c.nacos.dropsPushes.Store(true)
		c.begin("new", withConfig)
		c.runTo(record.Completed, "")
		c.wantUsed("new", "new", "new")
	})
}

func TestEachCodeGetsOnlyItsOwnContent(t *testing.T) {
	for _, readsOnce := range []bool{false, true} {
		withCluster(t, func(c *cluster) {
			c.readsOnce = readsOnce
			c.begin("new", withConfig+withCode)
			c.runTo(record.Completed, "")
			c.rollBack()
			c.wantUsed("v2:new v1:old", "v2:new v1:old", "new old")
		})
	}
}

func TestManualDeploymentFindsThePin(t *testing.T) {
	withCluster(t, func(c *cluster) {
		c.begin("new", withConfig+"deploy: {manual: true}\n")
		c.runUntilWrite(func(string) bool {
			rec, _ := c.runner().Get(c.t.Context(), channel)
			return rec.State.Status == record.Waiting
		})
		c.must(c.start(sdk.Blue, "v2"))
		c.wantUsed("v2:new", "", "")
	})
}

// The runner stops after its n-th write. The short form counts only writes of configuration and pins.
func TestReleaseContinuesOrRollsBackAfterEachWrite(t *testing.T) {
	tier.Slow(t)
	for _, fields := range soak.Pick([]string{withConfig}, []string{withConfig, withConfig + withCode}) {
		for n, hasEnded := 1, false; !hasEnded && !t.Failed(); n++ {
			for _, want := range []string{"new", "old"} {
				t.Run(fmt.Sprint(want, n), func(t *testing.T) {
					withCluster(t, func(c *cluster) {
						c.begin("new", fields)
						left := n
						hasEnded = c.runUntilWrite(func(id string) bool {
							if id == dataID || id == catalog.Pins+channel || soak.On() && (id == catalog.Release+channel || id == sdk.ChannelDataID(channel)) {
								left--
							}
							return left == 0
						})
						if want == "old" {
							c.rollBack()
						} else {
							c.runTo(record.Completed, "")
						}
						c.wantEverywhere(want)
					})
				})
			}
		}
	}
}

func TestAbortTakesTheContentFromTheSecondColor(t *testing.T) {
	withCluster(t, func(c *cluster) {
		c.begin("new", withConfig)
		c.runUntilStep("code on green")
		c.runUntilWrite(func(id string) bool { return id == catalog.Pins+channel })
		c.submit(record.Abort)
		c.runTo(record.Aborted, "")
		c.wantUsed("new", "new old", "")
		c.submit(record.GiveUp)
		c.runTo(record.GivenUp, "")
		c.wantUsed("new old", "new old", "")
	})
}

func TestRefusalStopsTheReleaseBeforeTraffic(t *testing.T) {
	for _, content := range []string{refusedContent, panickingContent} {
		withCluster(t, func(c *cluster) {
			c.begin(content, withConfig)
			c.runTo(record.Failed, "has refused the content of public/DEFAULT_GROUP/shop.txt")
			if doc, _ := c.store.Document(c.t.Context(), channel); doc.Stage.Blue != sdk.Out {
				t.Errorf("blue is %s, want out", doc.Stage.Blue)
			}
			c.rollBack()
			c.wantUsed("old", "", "")
		})
	}
}

func TestHangingReloadNeedsARestart(t *testing.T) {
	withCluster(t, func(c *cluster) {
		c.begin(hangingContent, withConfig)
		c.runTo(record.Failed, "hangs in the reload")
		c.submit(record.Rollback)
		c.runTo(record.Failed, "restart this process")
		c.must(c.start(sdk.Blue, "v1"))
		c.rollBack()
		c.wantEverywhere("old")
	})
}

func TestRollbackRevivesAServiceThatTheContentHasKilled(t *testing.T) {
	withCluster(t, func(c *cluster) {
		c.begin("new", withConfig)
		c.runTo(record.Completed, "")
		for _, color := range sdk.Colors {
			sdktest.Shutdown(t, c.clients[color])
		}
		c.submit(record.Rollback)
		for _, color := range []sdk.Color{sdk.Green, sdk.Blue} {
			c.runUntilStep("code on " + color.String())
			c.runUntilWrite(func(id string) bool { return id == catalog.Pins+channel })
			c.must(c.start(color, "v1")) // as its supervisor does
		}
		c.runTo(record.GivenUp, "")
		c.wantUsed("new v1:old", "new v1:old", "new old")
	})
}

func TestEditIsNeverOverwritten(t *testing.T) {
	for step, status := range map[string]record.Status{"close blue": record.Failed, rampStep: record.Aborted, "open green": record.Failed, "finish": record.Failed} {
		t.Run(step, func(t *testing.T) {
			withCluster(t, func(c *cluster) {
				c.begin("new", withConfig)
				c.runUntilStep(step)
				c.nacos.configs.Put(dataID, "edited")
				c.runTo(status, "was edited during the release")
				c.rollBack()
				c.wantEverywhere("edited")
			})
		})
	}
}

func TestRollbackOverALaterEditNeedsForce(t *testing.T) {
	withCluster(t, func(c *cluster) {
		c.begin("new", withConfig)
		c.runTo(record.Completed, "")
		for _, content := range []string{"new", "edited"} {
			c.nacos.configs.Put(dataID, content)
			b, err := status.NewWatcher(c.store, channel).Look(c.t.Context())
			if c.must(err); slices.Contains(b.Legal(), record.Rollback) != (content == "new") {
				t.Errorf("with the content %q, displays offer %v", content, b.Legal())
			}
		}
		_, err := c.runner().Submit(c.t.Context(), channel, record.Rollback, "")
		c.wantError(err, "--force")
		c.store = c.store.With(store.WithForce(true))
		c.rollBack()
		c.wantEverywhere("old")
	})
}

const withVersion = "deploy: {command: none, versions: {order: v2}}\nidle: true\n"

// reopen stores the rollback of the release that [cluster.begin] has named after a content.
func (c *cluster) reopen(content string) error {
	earlier, err := c.runner().Find(c.t.Context(), channel, "r"+appconfig.Hash(content))
	c.must(err)
	_, err = c.runner().Reopening(earlier).Submit(c.t.Context(), channel, record.Rollback, "")
	return err
}

func TestEarlierReleaseOfADocumentIsNotRolledBack(t *testing.T) {
	withCluster(t, func(c *cluster) {
		c.begin("new", withConfig)
		c.runTo(record.Completed, "")
		c.begin("code", withVersion)
		c.runTo(record.Completed, "")
		c.wantError(c.reopen("new"), "it has changed configuration")
	})
}

func TestLastReleaseKeepsItsRollbackAfterThatOfAnEarlierOne(t *testing.T) {
	withCluster(t, func(c *cluster) {
		c.begin("code", withVersion)
		c.runTo(record.Completed, "")
		c.begin("new", withConfig)
		c.runTo(record.Completed, "")
		c.must(c.reopen("code"))
		c.runTo(record.GivenUp, "")
		c.wantUsed("v2:old new v1:new", "v2:old new v1:new", "new")
		c.must(c.reopen("new"))
		c.runTo(record.GivenUp, "")
		c.wantEverywhere("old")
	})
}

func TestReplacement(t *testing.T) {
	for _, tt := range []struct{ name, step, fields, blue, green, gateway string }{
		{"content in the ramp", rampStep, withConfig, "new fix", "fix", "fix"},
		{"code in the ramp", rampStep, withCode, "new v2:old", "v2:old", ""},
		{"content after the acceptance", "code on green", withConfig, "new fix", "new fix", "new fix"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			withCluster(t, func(c *cluster) {
				c.begin("new", withConfig)
				c.runUntilStep(tt.step)
				c.submit(record.Pause)
				c.begin("fix", tt.fields)
				c.runTo(record.Completed, "")
				c.wantUsed(tt.blue, tt.green, tt.gateway)
			})
		})
	}
}

func TestPinsEndWithAnAbandonedRelease(t *testing.T) {
	withCluster(t, func(c *cluster) {
		c.begin("new", withConfig)
		c.runUntilStep(rampStep)
		c.must(c.runner().Abandon(c.t.Context(), channel, ""))
		_, err := c.store.Activate(c.t.Context(), channel, sdk.Release{ID: "next"})
		c.must(err)
		c.wantUsed("new old", "", "")
	})
}

func TestRestartWithoutNacosKeepsTheColorsContent(t *testing.T) {
	withCluster(t, func(c *cluster) {
		c.begin("new", withConfig)
		c.runUntilStep(rampStep)
		for _, color := range sdk.Colors {
			sdktest.Shutdown(t, c.clients[color])
		}
		c.nacos.SetError(os.ErrDeadlineExceeded)
		c.nacos.configs.SetError(os.ErrDeadlineExceeded)
		defer c.nacos.SetError(nil)
		c.must(errors.Join(c.start(sdk.Blue, "v1"), c.start(sdk.Green, "v1")))
		c.wantUsed("new v1:new", "v1:old", "")
		if info, err := os.Stat(filepath.Join(c.dir, "blue")); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("the last-good file: got %v, %v; want the mode 0600", info, err)
		}
	})
}

func TestMissingCopyIsNotReplacedByTheOriginal(t *testing.T) {
	withCluster(t, func(c *cluster) {
		c.begin("new", withConfig)
		c.runUntilStep(rampStep)
		c.nacos.configs.Put(dataID+".bg-checkout-"+appconfig.Hash("new"), "")
		c.dir = c.t.TempDir()
		c.wantError(c.start(sdk.Blue, "v1"), "is missing or was edited")
		time.Sleep(time.Second)
		c.runTo(record.Failed, "cannot read its colour's content")
	})
}

func TestLostPinsAreRestoredFromTheProcesses(t *testing.T) {
	withCluster(t, func(c *cluster) {
		c.begin("new", withConfig)
		c.runUntilStep(rampStep)
		c.nacos.Put(catalog.Pins+channel, "")
		time.Sleep(time.Minute)
		_, err := c.store.Restore(c.t.Context(), nil)
		c.dir = c.t.TempDir()
		c.must(errors.Join(err, c.start(sdk.Blue, "v1")))
		c.wantUsed("new v1:new", "", "")
	})
}

func TestSuspendedRunnerCannotPin(t *testing.T) {
	withCluster(t, func(c *cluster) {
		c.begin("new", withConfig)
		c.runUntilStep(rampStep)
		c.wantError(c.store.With(store.WithFence(1)).Configs(channel).Pin(c.t.Context(), sdk.Blue, appconfig.ColorPins{}), "older token")
	})
}

func TestReleaseWaitsForTheControllersPods(t *testing.T) {
	withCluster(t, func(c *cluster) {
		c.nacos.Put(catalog.Capacity+channel, "controller: shop/checkout")
		c.begin("new", withConfig+"deploy: {timeout: 20s}\n")
		c.runTo(record.Failed, "has not given both colours all pods")
		c.nacos.Put(catalog.Capacity+channel, "{controller: shop/checkout, scaledFor: r"+appconfig.Hash("new")+"}")
		c.submit(record.Retry)
		c.runTo(record.Completed, "")
	})
}

func TestRefusedPlanWritesNothing(t *testing.T) {
	withCluster(t, func(c *cluster) {
		c.readsOnce = true
		c.must(c.start(sdk.Blue, "v1"))
		c.nacos.configs.Put("unread.txt", "old")
		time.Sleep(10 * time.Second)
		c.nacos.afterWrite = func(id string) { t.Errorf("%s was written", id) }
		for _, tt := range []struct{ content, fields, want string }{
			{"new", withConfig, "read by order without a reload"},
			{"old", withConfig, "nothing to release"},
			{"", withConfig, "does not have the file"},
			{"new", "config: [{dataId: absent.txt, file: f}]", "does not exist"},
			{"new", "config: [{dataId: unread.txt, file: f}]", "no process of channel checkout reads it"},
			{"new", "config: [{dataId: shop.txt, group: OTHER, file: f}]", "processes read public/DEFAULT_GROUP/shop.txt"},
			{"new", withCode + "config: [{dataId: shop.txt, file: f}, {dataId: shop.txt, namespace: public, file: f}]", "twice"},
			{"new", "config: [{dataId: cipher-a.txt, file: f}]", "is encrypted"},
			{"new", "config: [{dataId: shop, file: f}]", "config[0].type"},
			{"new", withConfig + "deploy: {services: [order]}", "need one of command"},
		} {
			_, err := c.runnerWith(tt.content).Begin(c.t.Context(), planOf("r1", tt.fields))
			c.wantError(err, tt.want)
		}
	})
}

func TestTwoChannelsCannotReleaseOneDocument(t *testing.T) {
	withCluster(t, func(c *cluster) {
		_, err := c.store.Create(c.t.Context(), "search", []string{"index"})
		c.must(err)
		c.begin("new", withConfig)
		_, err = c.runnerWith("other").Begin(c.t.Context(), strings.Replace(planOf("r1", withConfig+withCode), channel, "search", 1))
		c.wantError(err, "of channel checkout changes it too")
	})
}

func TestRecordHasTheAPIVersionThat090Expects(t *testing.T) {
	withCluster(t, func(c *cluster) {
		_, err := c.runnerWith("new").BeginStage(c.t.Context(), planOf("r1", withConfig+"stages: [{name: pre, drain: {steps: [25]}}]"), "pre")
		c.must(err)
		var stored struct {
			APIVersion string `yaml:"apiVersion"`
		}
		text, _ := c.nacos.Load(c.t.Context(), catalog.Release+channel)
		c.must(yaml.Unmarshal([]byte(text), &stored))
		if want := sdk.APIVersion + ".3"; stored.APIVersion != want {
			t.Errorf("got %s, want %s", stored.APIVersion, want)
		}
	})
}
