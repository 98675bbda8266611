package reconciler

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/runtime"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
)

func (s *shop) setGateCommand(command string) {
	s.reconciler.Session.Policy.AllowsCommands = true
	plan := strings.Replace(shopPlan, `"gates": [`, `"gates": [{"name": "smoke", "command": "`+command+`"}, `, 1)
	s.editObject(func(ch *v1alpha1.Channel) { ch.Spec.Plan = &runtime.RawExtension{Raw: []byte(plan)} })
}

func (s *shop) passTime(d time.Duration) v1alpha1.ChannelStatus {
	began := time.Now()
	return s.await("the time passes", func(v1alpha1.ChannelStatus) bool { return time.Since(began) >= d })
}

func TestControllerExecutesOnlyTheCommandsOfItsChannel(t *testing.T) {
	t.Chdir(t.TempDir())
	synctest.Test(t, func(t *testing.T) {
		s := newShop(t)
		s.setGateCommand("touch own")
		s.push("order", "v2")
		s.await("the release begins", func(status v1alpha1.ChannelStatus) bool { return status.Release != "" })
		must(t, store.New(s.nacos).Edit(t.Context(), catalog.Release+channelName, func(text string) (string, error) {
			return strings.ReplaceAll(text, "touch own", "touch edited"), nil
		}))
		s.restartController()
		status := s.passTime(3 * time.Minute)
		if _, err := os.Stat("edited"); err == nil || status.State != "holding" {
			t.Fatalf("got %v and the state %s, want a release that waits without the edited command", err, status.State)
		}
		s.setGateCommand("touch edited")
		s.awaitIdle()
		s.checkPods("order:v2 order:v2")
	})
}

func TestCredentialInThePlanStopsAChangeButNoRevert(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newShop(t, "stock")
		for _, service := range []string{"order", "stock"} {
			s.push(service, "v2")
			s.awaitIdle()
		}
		s.setGateCommand("DB_PASSWORD=hunter2 true")
		s.push("order", "v1")
		s.awaitIdle()
		s.push("stock", "v3")
		status := s.passTime(time.Minute)
		s.checkPods("order:v1 order:v1 stock:v2 stock:v2")
		if text := fmt.Sprint(status); !strings.Contains(text, "gates[0].command contains a credential") || strings.Contains(text, "hunter2") {
			t.Errorf("got the status %s, want the field without its value", text)
		}
	})
}
