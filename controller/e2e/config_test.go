//go:build linux

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/controller/e2e/internal/traffic"
)

func TestOperatorReleasesConfiguration(t *testing.T) {
	skipUnlessSoak(t)
	v1 := initialManifests()
	v1.Setting = traffic.SettingFromNacos
	s := startShop(t, v1)
	s.installChart()
	s.adopt(v1, automaticPlan)
	dir := t.TempDir()
	plan := "{apiVersion: bluegreen/v1, channel: " + channelName + ", release: c1, first: blue, config: [{dataId: " + traffic.Document + ", file: new.txt}], " + automaticPlan[1:]
	must(t, os.WriteFile(filepath.Join(dir, "plan.yaml"), []byte(plan), 0o600))
	must(t, os.WriteFile(filepath.Join(dir, "new.txt"), []byte("new"), 0o600))
	began := time.Now()
	expect := func(state, want string) {
		s.awaitIdle(v1, state)
		for _, r := range s.awaitServed(v1) {
			if got := r.Hops[1].Document; got != want {
				t.Fatalf("got the content %q, want %q", got, want)
			}
		}
	}

	s.announce("release of a document")
	s.bluegreen("apply", filepath.Join(dir, "plan.yaml"), "--fail-fast")
	expect("completed", "new")
	s.announce("its rollback")
	s.bluegreen("rollback", channelName)
	expect("rolled-back", "old")

	greenPods := map[string]bool{} // that have served before the first request with the new content
	hasNew := false
	for _, r := range s.load.Since(began) {
		if len(r.Hops) < 3 || r.Hops[1].Document != r.Hops[2].Document {
			t.Fatalf("a request has failed or met two contents: %+v", r)
		}
		if hasNew = hasNew || r.Hops[1].Document == "new"; !hasNew && strings.Contains(r.Hops[1].Pod, "green") {
			greenPods[r.Hops[1].Pod] = true
		}
	}
	if len(greenPods) != 4 {
		t.Errorf("while blue was drained, the green pods %v served; want all 4", greenPods)
	}

	s.announce("the controller releases code afterwards")
	v2 := v1.withTag("v2", "order")
	s.apply(v2)
	s.awaitIdle(v2, "completed")
}
