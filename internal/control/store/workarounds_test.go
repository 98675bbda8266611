package store

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/process/libversion"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestLintNamesDisabledWorkaroundsOnceForAService(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShop()
		losses := []libversion.Loss{{Module: "example.com/rpc", Version: "v9.0.0", Reason: "a field is missing", Effect: "streams are not counted"}}
		for _, color := range sdk.Colors {
			w.Clients[w.start("cart", color, "v1")].AddPart(libversion.Section, sdk.SectionFunc(func() any { return losses }))
		}
		time.Sleep(time.Minute)
		findings, err := w.store.Lint(w.ctx)
		const want = "cart: some workarounds for example.com/rpc v9.0.0 are turned off, because a field is missing; effect: streams are not counted"
		if err != nil || strings.Count(fmt.Sprint(findings), want) != 1 {
			t.Errorf("got %v, %v, want once: %s", findings, err, want)
		}
	})
}
