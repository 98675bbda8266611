package fleet

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestExplainSaysKindsInWords(t *testing.T) {
	gateway := sdk.Identity{Service: "gateway", Host: "h1", PID: 7, Boot: "b1"}
	order := sdk.Identity{Service: "order", Color: sdk.Blue, Host: "h2", PID: 8, Boot: "b2"}
	for want, b := range map[string]Blocker{
		"gateway on h1:7 has not updated its instance lists, consumer groups or jobs yet (order/green still listed)": NewBlocker(gateway, KindBlind, message.Text("order/green still listed")),
		"order/blue on h2:8 sends no report: seen earlier":                                                           NewBlocker(order, KindMissing, message.Text("seen earlier")),
		"order/blue h2:8 behind": NewBlocker(order, KindBehind, msgAtRevision.New(3)),
	} {
		if got := Explain(b).String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
