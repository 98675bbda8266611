package plan

import "testing"

func TestDeclaredLeavingCoversTheServiceAndItsCallers(t *testing.T) {
	callees := map[string]bool{"payment": true}
	for name, want := range map[string]bool{
		"order left": true, "order Canceled": true, "payment left": true, "payment Canceled": true,
		"gateway left": false, "order 404": false, "order /buy Canceled": false,
	} {
		if got := (&Health{Expect: []string{name}}).ExpectsLeaving("order", callees); got != want {
			t.Errorf("%s: got %t, want %t", name, got, want)
		}
	}
	if (*Health)(nil).ExpectsLeaving("order", callees) {
		t.Error("a plan without settings expects that clients leave")
	}
}
