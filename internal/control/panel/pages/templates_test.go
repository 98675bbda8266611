package pages

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/render"
	"github.com/bluegreen-go/bluegreen/internal/test/templatetest"
)

func TestAllBranchesOfTemplatesFitTheirData(t *testing.T) {
	views, err := render.Load()
	if err != nil {
		t.Fatal(err)
	}
	templatetest.Check(t, views["en"].Templates, map[string]any{
		"layout": Layout{}, "continue": "", "failure": Failure{}, "page-explain": explainView{}, "page-history": historyView{},
		"page-channels": livePageData{}, "page-release": livePageData{}, "page-messages": livePageData{}, "page-jobs": livePageData{},
	})
}
