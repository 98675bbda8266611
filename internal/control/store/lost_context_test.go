package store

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/request/lostcontext"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestLintNamesCallsWithoutARequestOncePerService(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShop()
		for name, targets := range map[string][]string{"order-blue-1": {"stock"}, "order-green-2": {"stock", "mail"}} {
			w.Clients[name].AddPart(lostcontext.Section, sdk.SectionFunc(func() any { return targets }))
		}
		eventually.NoError(t, "lint names the calls", func() error {
			findings, err := w.store.Lint(w.ctx)
			if got := fmt.Sprint(findings); strings.Count(got, "service order makes calls without the context of a request (mail, stock)") != 1 {
				return errors.Join(err, errors.New(got))
			}
			return nil
		})
	})
}
