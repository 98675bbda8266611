//go:build linux

package e2e

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/sources"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// loseRules deletes all documents of the rules in Nacos, and returns the file with their backup.
func (s *shop) loseRules() string {
	s.t.Helper()
	s.announce("Nacos loses its data")
	file := filepath.Join(s.t.TempDir(), "backup.json")
	s.bluegreen("backup", file)
	text, err := os.ReadFile(file)
	must(s.t, err)
	var backup struct{ Rules map[string]string }
	must(s.t, json.Unmarshal(text, &backup))
	for id := range backup.Rules {
		s.nacos.RemoveConfig(sdk.Group, id)
	}
	return file
}

func (s *shop) awaitBlocker(text string) {
	s.t.Helper()
	s.awaitChannel(channelName, "a blocker contains "+text, func(ch *v1alpha1.Channel) bool {
		return slices.ContainsFunc(ch.Status.Blockers, func(b string) bool { return strings.Contains(b, text) })
	})
}

func TestReleaseSurvivesADataLossInNacos(t *testing.T) {
	skipUnlessSoak(t)
	s, v1 := startAdoptedShop(t, manualRampPlan)
	v2, v3 := v1.withTag("v2", "order"), v1.withTag("v3", "order")
	s.apply(v2)
	release := s.awaitState("Ramping", "waiting", "blue=25% green=75%").Release
	backup := s.loseRules()
	s.awaitBlocker("Nacos has lost")
	s.awaitServed(v1, v2)
	s.awaitPods(namespace, colorLabels("order", "green"), 4)
	s.bluegreen("restore", backup)
	s.awaitState("Ramping", "waiting", "blue=25% green=75%")
	s.act("promote")
	if got := s.awaitIdle(v2, "completed").Release; got != release {
		t.Errorf("got the release %s at the end, want %s", got, release)
	}

	s.announce("without a backup, the operator takes the release back by hand")
	s.apply(v3)
	s.awaitState("Ramping", "waiting", "blue=25% green=75%")
	s.loseRules()
	s.awaitBlocker("Nacos has lost")
	s.bluegreen("repair", channelName)
	s.awaitState("Manual", "", "")
	s.apply(v2)
	s.bluegreen("abort", channelName, "blue")
	s.kubectl("delete", "deployment", "order-blue", "--cascade=foreground")
	s.awaitPods(namespace, colorLabels("order", "blue"), 4)
	s.bluegreen("open", channelName, "blue")
	s.bluegreen("share", channelName, "blue=1", "green=1")
	s.bluegreen("finish", channelName)
	s.awaitIdle(v2, "")
	s.checkTotalCapacity(v1)
}

func TestRegisteredInstanceWithoutAReportBlocksTheRelease(t *testing.T) {
	skipUnlessSoak(t)
	s, v1 := startAdoptedShop(t, automaticPlan)
	const group, record = "DEFAULT_GROUP", "stock.grpc"
	naming, end, err := (&sources.Registry{Nacos: nacos.Config{Address: nacosAddress}}).Open()
	must(t, err)
	defer end()
	// Its weight is 0, so that no request goes to it.
	instance := model.Instance{Ip: "127.11.0.1", Port: 8080, Enable: true, Healthy: true, Ephemeral: true, Metadata: map[string]string{registry.KeyService: "stock", registry.KeyColor: "blue"}}
	_, err = naming.RegisterInstance(record, group, instance)
	must(t, err)

	v2 := v1.withTag("v2", "stock")
	s.apply(v2)
	s.awaitBlocker("are in the registry")
	s.awaitState("Draining", "running", "") // the status names the blocker before the step times out
	s.awaitServed(v1)
	_, err = naming.DeregisterInstance(record, group, instance)
	must(t, err)
	s.awaitIdle(v2, "completed")
}
