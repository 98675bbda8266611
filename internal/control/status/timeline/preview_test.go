package timeline

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
)

func TestPreviewAcceptsAStatusWithoutAChannel(t *testing.T) {
	p, err := plan.Parse("apiVersion: bluegreen/v1\nchannel: c\nrelease: r\nfirst: blue\ndeploy: {command: x}\n")
	if err != nil {
		t.Fatal(err)
	}
	if got, want := Preview(p, Input{Status: &store.Status{}}).Left, Preview(p, Input{}).Left; got != want {
		t.Errorf("got %v, want %v as without a status", got, want)
	}
}
