package record

import (
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
)

// Version 0.6.0 refuses a plan with waits.answer, and ignores the field planFor070.
func TestLimitForAnswersIsHiddenFromVersion060(t *testing.T) {
	for _, deploy := range []string{"{command: x}", "{command: x, versions: {order: v2}}", "{controller: {name: c, from: {order: a}, to: {order: b}}}"} {
		text := "apiVersion: bluegreen/v1\nchannel: shop\nrelease: r\nfirst: blue\nwaits: {answer: 1m}\ndeploy: " + deploy + "\n"
		p, err := plan.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		stored, err := Begun(p, text, "").Render()
		if err != nil {
			t.Fatal(err)
		}
		if rec, err := Parse("shop", stored); err != nil || rec.Plan != text || rec.plan.Waits.Answer != time.Minute {
			t.Errorf("%s: got %+v and %v, want the whole plan", deploy, rec, err)
		}
		as060 := strings.NewReplacer("planFor070:", "ignored:", envelopePrefix, "# ").Replace(stored)
		if rec, err := Parse("shop", as060); err != nil || rec.plan.Waits.Answer != 0 {
			t.Errorf("%s: got %+v and %v, want a plan without the field", deploy, rec, err)
		}
	}
}
