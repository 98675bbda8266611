package fleet

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// guardReport returns the report of a guard with the given sections. They pin the format.
func guardReport(pages ...string) sdk.Report {
	r := sdk.Report{Identity: sdk.Identity{Service: "order", Color: sdk.Blue, Version: sdk.Guarded, Host: "guard", PID: 1}, Sections: map[string][]json.RawMessage{}}
	for _, p := range pages {
		r.Sections["guard"] = append(r.Sections["guard"], json.RawMessage(p))
	}
	return r
}

func TestListProcessesReplacesGuards(t *testing.T) {
	const first, second = `{"i":[{"a":"10.0.0.1:80","v":"v1","b":"a","t":5}]}`, `{"i":[{"a":"[fd00::1]:81","b":"b","t":5}]}`
	leaving := guardReport(first)
	leaving.Leaving = true
	for name, c := range map[string]struct {
		reports   []sdk.Report
		want      string
		wantCount int
	}{
		"pages":           {[]sdk.Report{guardReport(`{}`, first, second)}, "external 10.0.0.1:80 v1, external fd00::1:81 ", 2},
		"two guards":      {[]sdk.Report{guardReport(first), guardReport(first)}, "external 10.0.0.1:80 v1", 1},
		"older guard":     {[]sdk.Report{guardReport()}, "proxy guard:1 guarded", 1},
		"unknown format":  {[]sdk.Report{guardReport(`[]`)}, "proxy guard:1 guarded", 1},
		"empty list":      {[]sdk.Report{guardReport(`{}`)}, "searching guard:1 guarded", 0},
		"guard ends":      {[]sdk.Report{leaving}, "searching guard:1 guarded", 0},
		"proxy and guard": {[]sdk.Report{guardReport(), guardReport(`{"vacant":true}`)}, "proxy guard:1 guarded, vacant guard:1 guarded", 0},
	} {
		var rows []string
		list := ListProcesses(c.reports)
		for _, m := range list {
			p := m.Process()
			rows = append(rows, fmt.Sprintf("%s %s:%d %s", p.Role, p.Host, p.PID, p.Version))
		}
		if got, count := strings.Join(rows, ", "), CountProcesses(list)["order/blue"]; got != c.want || count != c.wantCount {
			t.Errorf("%s: got %q, which count as %d; want %q, %d", name, got, count, c.want, c.wantCount)
		}
	}
}
