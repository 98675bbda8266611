package panel

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestOperatorRepeatsAPlanWithoutSeeingItsSecrets(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const path, gates = "/channels/checkout/begin", "gates: [{name: up, url: 'http://127.0.0.1/pw0'}]\n"
		with, secrets := newTokens(t)
		e := newTestPanel(t, with)
		e.beginRelease(func(s *record.State) { *s = record.State{Status: record.Completed} })
		last := e.releaseRecord()
		last.Plan = planWithoutCommands + gates
		if err := e.store.Edit(t.Context(), catalog.Release+"checkout", func(string) (string, error) { return sdk.Render(last) }); err != nil {
			t.Fatal(err)
		}
		b := e.browser()
		b.signIn(secrets[auth.Operator])
		page := b.get(path + "?release=r2")
		for _, tt := range []struct {
			do, edit string
			want     int
		}{{"preview", "", http.StatusOK}, {"begin", "note: edited\n", http.StatusForbidden}, {"begin", "", http.StatusSeeOther}} {
			status, body := b.post(path, url.Values{"at": {fmt.Sprint(e.channelRevision())}, "plan": {extractPlan(t, page) + tt.edit}, "do": {tt.do}})
			if status != tt.want || strings.Contains(page+body, "pw0") {
				t.Errorf("%+v: got status %d, or a secret\n%s", tt, status, body)
			}
		}
		if got := e.releaseRecord(); got.Release() != "r2" || !strings.Contains(got.Plan, gates) {
			t.Errorf("got %s, want release r2 with the path of the URL", got.Plan)
		}
	})
}

func TestFormRefusesAPlanWithACredential(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		text := planWithoutCommands + "gates: [{name: up, url: 'http://gate:pw0@127.0.0.1/'}]\n"
		status, body := b.post("/channels/checkout/begin", url.Values{"at": {fmt.Sprint(e.channelRevision())}, "plan": {text}, "do": {"begin"}})
		if wantContains(t, body, "gates[0].url contains a credential"); status != http.StatusUnprocessableEntity {
			t.Errorf("got status %d, want the form with its error", status)
		}
	})
}
