package record

import (
	"maps"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/cause"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

func TestRejectedVersionsFollowTheCause(t *testing.T) {
	const text = "apiVersion: bluegreen/v1\nchannel: shop\ndeploy: {manual: true, versions: {order: v2, stock: v2, web: v1}}\n"
	p, err := plan.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	rec := Begun(p, text, "")
	rec.Facts.Before = map[string]string{"order": "v1", "stock": "v1", "web": "v1"}
	rec.Log = []Change{{Input: Abort, Status: Aborting, Why: message.Text("by hand")}}
	if got := rec.RejectedVersions(); len(got) > 0 {
		t.Errorf("after the abort by an operator: got %v, want none", got)
	}
	rec.Log[0].Input = GateBad
	for service, want := range map[string]map[string]string{"stock": {"stock": "v2"}, "web": {"order": "v2", "stock": "v2"}} {
		if rec.Facts.Cause = (&cause.Cause{Service: service}); !maps.Equal(rec.RejectedVersions(), want) {
			t.Errorf("cause in %s: got %v, want %v", service, rec.RejectedVersions(), want)
		}
	}
}
