package sdk

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
)

func TestOnlyTheAbsenceOfAWaivedServiceIsNoBlocker(t *testing.T) {
	ch := &Channel{Waived: &PerColor[[]string]{Blue: []string{"order"}}}
	for blocker, want := range map[Blocker]bool{
		wiretext.AboutInstances(wiretext.NoInstance, "order", Blue):        true,
		wiretext.AboutInstances(wiretext.NoReadyConnection, "order", Blue): true,
		wiretext.AboutInstances(wiretext.StillListed, "order", Blue):       false,
		wiretext.AboutInstances(wiretext.NoInstance, "order", Green):       false,
		wiretext.AboutInstances(wiretext.NoInstance, "stock", Blue):        false,
		message.Text("order/blue"):                                         false,
	} {
		if got := ch.isWaivedAbsence(blocker); got != want {
			t.Errorf("%q with the code %q: got %t, want %t", blocker, blocker.Code(), got, want)
		}
	}
}
