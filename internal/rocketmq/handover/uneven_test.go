package handover_test

import (
	"slices"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestFindUnevenSubscriptions(t *testing.T) {
	report := func(id sdk.Identity, group string, topics ...string) sdk.Report {
		return sdk.Report{Identity: id, Messages: sdk.Messages{Consumers: []sdk.Consumer{{Group: group, Topics: topics}}}}
	}
	old, next := sdk.Identity{Service: "stock", Color: sdk.Green}, sdk.Identity{Service: "stock", Color: sdk.Blue}
	leaving := report(old, "stock", "orders")
	leaving.Leaving = true
	refunds := handover.Uneven{Service: "stock", Group: "stock", Topic: "refunds", Processes: 3, Without: 2}
	for name, c := range map[string]struct {
		reports []sdk.Report
		want    []handover.Uneven
	}{
		"one more topic in new code": {[]sdk.Report{report(old, "stock", "orders"), report(old, "stock", "orders"), report(next, "stock", "orders", "refunds")}, []handover.Uneven{refunds}},
		"the same topics":            {[]sdk.Report{report(old, "stock", "orders"), report(next, "stock", "orders")}, nil},
		"another group":              {[]sdk.Report{report(old, "stock", "orders"), report(next, "refunds", "refunds")}, nil},
		"the old code leaves":        {[]sdk.Report{leaving, report(next, "stock", "orders", "refunds")}, nil},
		"a lane":                     {[]sdk.Report{report(old, "stock", "orders"), report(sdk.Identity{Service: "stock", Lane: "f-1"}, "stock", "orders", "refunds")}, nil},
		"another service":            {[]sdk.Report{report(sdk.Identity{Service: "mail"}, "mail", "a"), report(sdk.Identity{Service: "mail"}, "mail", "b")}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			if got := handover.FindUneven(c.reports, []string{"stock"}); !slices.Equal(got, c.want) {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
		})
	}
}

func TestCheckLane(t *testing.T) {
	long := mq.Subscription{Group: string(slices.Repeat([]byte("g"), 107)), Topic: "orders"}
	reports := []sdk.Report{{
		Identity: sdk.Identity{Service: "stock"}, Messages: sdk.Messages{Consumers: []sdk.Consumer{{Group: long.Group, Topics: []string{long.Topic}}}},
	}}
	if err := handover.CheckLane(reports, "feature", "stock"); err == nil {
		t.Error("a lane's group with 121 characters is accepted")
	}
	if err := handover.CheckLane(reports, "short", "stock"); err != nil {
		t.Error(err)
	}
	if err := handover.CheckLane(reports, "feature", "mail"); err != nil {
		t.Errorf("the lane does not name the service: %v", err)
	}
}
