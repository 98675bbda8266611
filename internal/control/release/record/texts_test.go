package record

import (
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestReasonsKeepTheirCodesInTheDocument(t *testing.T) {
	const text = "apiVersion: bluegreen/v1\nchannel: checkout\nrelease: r1\nfirst: blue\ndeploy: {manual: true}\n"
	for output, hasCode := range map[string]bool{"exit status 1": true, strings.Repeat("long ", MaxReasonSize/4): true, "password=hunter2": false} {
		p, err := plan.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		why := textWithConfig.New("order.yaml", message.Text(output))
		failed, err := Begun(p, text, "").After(WithReason(Change{Input: Fail}, why), &sdk.Channel{}, time.Unix(1, 0))
		if err != nil {
			t.Fatal(err)
		}
		document, err := failed.Render()
		if err != nil || strings.Contains(document, "hunter2") {
			t.Fatalf("got the error %v, or a secret in\n%s", err, document)
		}
		read, err := Parse("checkout", document)
		if err != nil {
			t.Fatal(err)
		}
		if got := read.MessageOf(read.State.Why); (got == why) != hasCode {
			t.Errorf("%.20s: got %#v, want its code: %v", output, got, hasCode)
		}
	}
}
