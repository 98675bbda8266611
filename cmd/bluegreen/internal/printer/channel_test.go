package printer

import (
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestAdviseJitter(t *testing.T) {
	fixed := func(d time.Duration) sdk.Settings { return sdk.Settings{JitterMax: (*sdk.Duration)(&d)} }
	if got := JitterAdvice(fixed(0), make([]sdk.Report, 100)); len(got) != 0 {
		t.Errorf("100 processes: %v, want nothing", got)
	}
	if got := JitterAdvice(sdk.Settings{}, make([]sdk.Report, 5000)); len(got) != 0 {
		t.Errorf("each release sets it: %v, want nothing", got)
	}
	many := make([]sdk.Report, 1000)
	got := JitterAdvice(fixed(5*time.Second), many)
	if len(got) != 1 {
		t.Fatalf("1000 processes: %v, want one notice", got)
	}
	want := "settings --jitter-max " + store.RecommendedJitter(1000).String()
	if !strings.Contains(got[0].String(), "1000 processes") || !strings.Contains(got[0].Mend, want) {
		t.Errorf("got %q, want the number and %q", got[0], want)
	}
	if got := JitterAdvice(fixed(store.RecommendedJitter(1000)), many); len(got) != 0 {
		t.Errorf("with what was advised: %v, want nothing", got)
	}
	if few, all := status.ReleaseJitter(sdk.Settings{}, many[:18]), status.ReleaseJitter(sdk.Settings{}, many); few != 0 || all != store.RecommendedJitter(1000) {
		t.Errorf("a release of 18 processes has %s, of 1000 %s", few, all)
	}
	if got := status.ReleaseJitter(fixed(time.Second), many); got != time.Second {
		t.Errorf("a release has %s, an operator has set 1s", got)
	}
}
