package reconciler

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
)

// rollBackByCommand begins a rollback as the command and the panel do: the controller learns of it from Nacos.
func (s *shop) rollBackByCommand() {
	_, err := release.NewRunner(store.New(s.nacos)).Submit(s.t.Context(), channelName, record.Rollback, "")
	must(s.t, err)
}

func TestRollbackChangesOnlyTheServicesOfItsRelease(t *testing.T) {
	pushOrder := func(s *shop) { s.push("order", "v2") }
	addMail := func(s *shop) { s.add("mail", true) }
	deployStock := func(s *shop) { s.push("stock", "v2"); s.act(v1alpha1.ActionDeployNow) }
	for name, c := range map[string]struct {
		release, since func(*shop)
		untouched      string
		want           string
	}{
		"a service was adopted":             {pushOrder, func(s *shop) { s.add("mail", false) }, "mail", "mail:v1 mail:v1 order:v1 order:v1 stock:v1 stock:v1"},
		"a service has left":                {pushOrder, func(s *shop) { s.unlist("stock") }, "stock", "order:v1 order:v1 own/stock:v1"},
		"a service has another version":     {pushOrder, deployStock, "stock", "order:v1 order:v1 stock:v2 stock:v2"},
		"an addition, then another version": {addMail, deployStock, "stock", "order:v1 order:v1 stock:v2 stock:v2"},
		"a removal, then an adoption": {
			func(s *shop) { s.remove("stock") }, func(s *shop) { s.add("mail", false) }, "mail", "mail:v1 mail:v1 order:v1 order:v1 stock:v1 stock:v1",
		},
		"a changed service has left": {
			func(s *shop) { pushOrder(s); s.push("stock", "v2") }, func(s *shop) { s.unlist("stock") }, "stock", "order:v1 order:v1 own/stock:v2",
		},
		"an added service has left": {
			func(s *shop) { pushOrder(s); addMail(s) }, func(s *shop) { s.unlist("mail") }, "mail", "own/mail:v1 order:v1 order:v1 stock:v1 stock:v1",
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newShop(t, "stock")
				c.release(s)
				release := s.awaitIdle().Release
				c.since(s)
				s.awaitIdle()
				started := s.startedPods[c.untouched]
				s.rollBackByCommand()
				got, isReplaced := s.awaitIdle(), strings.Contains(name, "another version") // the plan has the earlier version
				if isRolledBack := got.Release == release && got.State == "rolled-back"; isRolledBack == isReplaced {
					t.Errorf("got the release %s, which is %s; want a replacement of %s: %v", got.Release, got.State, release, isReplaced)
				}
				if len(got.Rejected) == 0 {
					t.Error("the rollback has rejected nothing")
				}
				s.checkPods(c.want)
				if got := s.startedPods[c.untouched] - started; got > 0 {
					t.Errorf("the rollback has started %d pods of %s, want none", got, c.untouched)
				}
			})
		})
	}
}

// The pass that takes the action also pauses the rollback, so the channel may still be idle at the replacement.
func TestActionRollbackKeepsTheVersionOfDeployNow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newShop(t, "stock")
		s.push("order", "v2")
		s.awaitIdle()
		s.push("stock", "v2")
		s.act(v1alpha1.ActionDeployNow)
		s.awaitIdle()
		s.act("rollback")
		s.awaitIdle()
		s.checkPods("order:v1 order:v1 stock:v2 stock:v2")
		s.checkService(v1alpha1.ServiceRejected, corev1.ConditionFalse, "was taken back")
	})
}

func TestRollbackPassesAChangeOfMembers(t *testing.T) {
	for name, c := range map[string]struct {
		begin func(*shop)
		want  string
	}{
		"an adoption waits in the channel": {func(s *shop) {
			s.missing = "mail:v1"
			s.add("mail", false)
			_, err := store.New(s.nacos).Configure(s.t.Context(), channelName, store.Basics{Services: []string{"order", "stock", "mail"}}) // as while it waits for a guard
			must(s.t, err)
			s.await("mail has colours", func(v1alpha1.ChannelStatus) bool { return s.pods["mail-blue"] != nil })
		}, "mail:v1 mail:v1 order:v1 order:v1 stock:v1 stock:v1"},
		"a service is leaving": {func(s *shop) {
			s.unlist("stock")
			s.await("stock has its own pod", func(v1alpha1.ChannelStatus) bool { return s.pods["stock"] != nil })
		}, "order:v1 order:v1 own/stock:v1"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newShop(t, "stock")
				s.push("order", "v2")
				s.awaitIdle()
				c.begin(s)
				s.act("rollback")
				s.await("the rollback ends", func(status v1alpha1.ChannelStatus) bool { return status.State == "rolled-back" })
				s.missing = ""
				s.awaitIdle()
				s.checkPods(c.want)
			})
		})
	}
}

// failRollback releases order:v2, and rolls it back while the image order:v1 is missing.
func failRollback(t *testing.T, rollBack func(*shop)) *shop {
	s := newShop(t, "stock")
	s.push("order", "v2")
	s.awaitIdle()
	s.missing = "order:v1"
	rollBack(s)
	s.await("the rollback fails", func(status v1alpha1.ChannelStatus) bool { return status.State == "failed" })
	return s
}

// awaitStock waits until both colours run a tag of stock, and the release that restores order:v1 has failed again.
func (s *shop) awaitStock(tag string) v1alpha1.ChannelStatus {
	s.t.Helper()
	return s.await("stock is released", func(status v1alpha1.ChannelStatus) bool {
		return status.State == "failed" && strings.Count(s.describePods(), "stock:"+tag) == 2 &&
			slices.ContainsFunc(status.Services, func(row v1alpha1.ServiceStatus) bool {
				return row.Name == "stock" && row.State == v1alpha1.ServiceCurrent
			})
	})
}

func TestReplacedRollbackStillRestoresTheKeptVersion(t *testing.T) {
	for name, rollBack := range map[string]func(*shop){
		"command": (*shop).rollBackByCommand,
		"revert":  func(s *shop) { s.push("order", "v1") },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := failRollback(t, rollBack)
				for _, tag := range []string{"v2", "v3"} { // the missing image blocks no other team
					s.push("stock", tag)
					if got := s.awaitStock(tag).Conditions; !meta.IsStatusConditionTrue(got, v1alpha1.ConditionStalled) {
						t.Errorf("got the conditions %+v, want a stalled Channel", got)
					}
					s.restartController()
				}
				s.missing = ""
				s.awaitIdle()
				s.push("order", "v2")
				s.awaitIdle()
				s.checkPods("order:v1 order:v1 stock:v3 stock:v3")
				s.checkService(v1alpha1.ServiceRejected, corev1.ConditionFalse, "was taken back")

				s.act("retry")
				s.awaitIdle()
				s.checkPods("order:v2 order:v2 stock:v3 stock:v3")
			})
		})
	}
}

func TestRejectedVersionThatStillRuns(t *testing.T) {
	for name, c := range map[string]struct {
		next  func(*shop)
		want  string
		state v1alpha1.ServiceState
	}{
		"its team pushes": {func(s *shop) { s.push("order", "v3") }, "order:v3", v1alpha1.ServiceCurrent},
		"deploy-now":      {func(s *shop) { s.missing = ""; s.act(v1alpha1.ActionDeployNow) }, "order:v1", v1alpha1.ServiceRejected},
		"an abort":        {func(s *shop) { s.act("abort") }, "order:v2", v1alpha1.ServiceRejected},
		"an abort, retry": {func(s *shop) { s.act("abort"); s.awaitIdle(); s.act("retry") }, "order:v2", v1alpha1.ServiceCurrent},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := failRollback(t, (*shop).rollBackByCommand)
				s.push("stock", "v2")
				s.awaitStock("v2")
				s.checkService(v1alpha1.ServiceRejected, corev1.ConditionFalse, "still runs")
				c.next(s)
				got := s.awaitIdle()
				s.checkPods(c.want + " " + c.want + " stock:v2 stock:v2")
				if isReady := meta.IsStatusConditionTrue(got.Conditions, v1alpha1.ConditionReady); got.Services[0].State != c.state || isReady != (c.state == v1alpha1.ServiceCurrent) {
					t.Errorf("got the status %+v, want the state %s, and a Channel that is ready only without a rejection", got, c.state)
				}
			})
		})
	}
}
