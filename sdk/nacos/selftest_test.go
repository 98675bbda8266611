package nacos

import (
	"encoding/json"
	"errors"
	"testing"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestSelfTestNeverPreventsAChange(t *testing.T) {
	tier.Processes(t)
	for name, answer := range map[string]error{"every test write fails": errConsensus, "every test write succeeds": nil} {
		t.Run(name, func(t *testing.T) {
			srv := devstack.RunT(t)
			if err := srv.Publish(sdk.Group, "doc", "ramp"); err != nil {
				t.Fatal(err)
			}
			srv.Control("ConfigPublishRequest", func(r devstack.Request) (bool, error) {
				var body struct{ DataID string }
				if err := json.Unmarshal(r.Body, &body); err != nil || body.DataID != catalog.SelfTest {
					return false, err
				}
				return true, answer
			})
			n, ctx := open(t, testConfig(t, srv)), testContext(t)
			err := n.Publish(ctx, "doc", "abort", "ramp")
			if got, _ := srv.Config(sdk.Group, "doc"); err != nil || got != "abort" {
				t.Errorf("Publish = %v, leaves %q; want no error and the abort", err, got)
			}
			if err := n.Swap(ctx, "claim", "mine", ""); err == nil {
				t.Error("Swap has written a claim without a passed test")
			}
		})
	}
}

func TestSelfTestWritesOneContentOverAnyOther(t *testing.T) {
	srv := devstack.RunT(t)
	if err := srv.Publish(sdk.Group, catalog.SelfTest, "left over"); err != nil {
		t.Fatal(err)
	}
	srv.Control("ConfigPublishRequest", func(r devstack.Request) (bool, error) {
		var body struct{ Content string }
		if err := json.Unmarshal(r.Body, &body); err != nil || body.Content != selfTestContent {
			return false, errors.New("a cluster would serve this content")
		}
		return false, nil
	})
	if err := open(t, testConfig(t, srv)).SelfTest(testContext(t)); err != nil {
		t.Error(err)
	}
}
