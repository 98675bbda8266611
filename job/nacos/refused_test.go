package nacos

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/job"
)

// An empty list would tell a process that the other members are gone.
func TestRefusedMemberQueryReturnsError(t *testing.T) {
	srv := devstack.RunT(t)
	cfg := testConfig(t, srv)
	cfg.Timeout = eventually.Limit
	c, ctx := open(t, cfg), testContext(t)
	if _, err := c.Join(ctx, "billing", job.Member{ID: "a"}); err != nil {
		t.Fatal(err)
	}
	refuse := func(devstack.Request) (bool, error) { return false, devstack.ErrForbidden }
	for _, request := range []string{"ServiceQueryRequest", "ServiceListRequest"} {
		srv.Control(request, refuse)
		if got, err := c.Jobs(ctx); refusal.CauseOf(err) != refusal.NoRights {
			t.Errorf("%s is refused: Jobs = %v, %v, want a missing permission", request, got, err)
		}
	}
	if got, err := c.Members(ctx, "billing"); refusal.CauseOf(err) != refusal.NoRights {
		t.Errorf("Members = %v, %v, want a missing permission", got, err)
	}
	srv.Control("ServiceQueryRequest", nil)
	if got, err := c.Members(ctx, "billing"); len(got) != 1 || err != nil {
		t.Errorf("after the refusal: Members = %v, %v, want one", got, err)
	}
}
