package actions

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
		"page-begin": beginForm{}, "page-commands": commandsPage{}, "page-channel": channelForm{}, "page-question": confirmation{}, "page-move": moveForm{},
	})
}
