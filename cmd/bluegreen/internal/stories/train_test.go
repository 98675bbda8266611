package stories

import (
	"regexp"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

func TestReleaseNights(t *testing.T) {
	for name, tt := range map[string]struct {
		story string
		end   record.Status
		says  string
	}{
		"hotfix":                {"keep-aborted=true bad:stock-fails@start hotfix:stock@aborted", record.Completed, `NOTE\n.* stock +2\.10 +2\.30 +instead of 2\.20`},
		"fix in the rollback":   {"bad:stock-fails@start hotfix:stock@restore-blue", record.Completed, `(?s)waiting: .*rolling back by itself.* stock +2\.10 +2\.30`},
		"fix at the abort":      {"bad:stock-fails@start hotfix:stock@aborted", record.Completed, `stock +2\.10 +2\.30`},
		"fix of one service":    {"bad:stock-fails@start hotfix:stock@given-up+5s", record.Completed, `(?s)exit code 10.*warning: .*leaves out order 1\.20, tail02 5\.20`},
		"operator in the trial": {"ramp=short bad:stock-fails@start rollback@trial+2s", record.GivenUp, `rollback/\d+: exit code 0`},
		"left behind":           {"bad:stock-nostart@start leave:stock@deploy-blue+150s", record.Completed, `not started on blue yet: stock; to continue without stock`},
		"left, then amended":    {"leave:stock@deploy-green+500ms join:coupon@replace+35s", record.Completed, `coupon .*joins the channel\n.* stock +2\.20 +2\.10 +leaves the release, so its old code replaces 2\.20`},
		"joins":                 {"join:coupon@share-blue undo@completed+30s", record.GivenUp, `coupon +6\.10 +6\.20 .*joins the channel`},
		"later change":          {"patch:order@completed+10s undo@completed+1m", record.Completed, `order went from "1\.10" to "1\.20", and now runs "1\.40"`},
		"withdrawn":             {"leave:stock@share-blue get@completed+5s", record.Completed, `\| stock \| 2\.10 \| 2\.10 \|.* its old code replaces 2\.20`},
	} {
		t.Run(name, func(t *testing.T) {
			r := tell(t, parse(t, "train=5 processes=1 rate=4 ramp=quick "+tt.story), 1)
			if r.Record.State.Status != tt.end || !regexp.MustCompile(tt.says).MatchString(r.Journal) {
				t.Errorf("got %+v, want it %s, and the output %q", r.Record.State, tt.end, tt.says)
			}
			if r.Failed > r.Harmed {
				t.Errorf("got %d failed requests, of which only %d have met bad code", r.Failed, r.Harmed)
			}
		})
	}
}
