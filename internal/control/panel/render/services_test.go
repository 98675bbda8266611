package render

import (
	"fmt"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

func TestTableShowsEachChangedServiceAsText(t *testing.T) {
	views, err := Load()
	if err != nil {
		t.Fatal(err)
	}
	services := timeline.Services{Unchanged: []string{"search", "<i>"}}
	for i := range 100 {
		services.Rows = append(services.Rows, timeline.Service{Name: fmt.Sprint("s", i), From: "1.10", To: "<i>", Verdict: verdict.Worse, IsInTrouble: true, Note: message.Text("<i>")})
	}
	services.Rows[0].Untried.Names, services.Rows[1].Failing.Names = []string{"<i>", "Refund"}, []string{"<i>", "Refund"}
	for lang, v := range views {
		got := string(v.renderServices(NewServicesView("shop", services)).HTML)
		if strings.Count(got, "<td>1.10</td>") != 100 || strings.Count(got, "judged worse") != 100 || strings.Count(got, "Refund") != 2 || strings.Contains(got, "<i>") {
			t.Errorf("%s: got\n%s\nwant 100 rows without users' markup", lang, got)
		}
	}
}
