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
		failed, err := Begun(p, text, "").After(Change{Input: Fail, Why: why, Health: why}, &sdk.Channel{}, time.Unix(1, 0))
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
		for _, got := range []message.Message{read.Reason(), read.Log[0].Why, read.Log[0].Health} {
			if (got.Whole() == why) != hasCode || got.String() != TruncateReason(why.String()) {
				t.Errorf("%.20s: got %#v, want the stored text, and its code: %v", output, got, hasCode)
			}
		}
		if again, err := read.Render(); err != nil || again != document {
			t.Errorf("%.20s: the next write has %v\n%s\nwant\n%s", output, err, again, document)
		}
	}
}
