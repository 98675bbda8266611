package main

import (
	"bytes"
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/control/store"
)

// While a command waits for Nacos, it prints the address.
func TestProgressNamesSlowNacos(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out, errs bytes.Buffer
		open := func(context.Context, connect.Target) (*connect.Connection, error) {
			<-time.After(3 * time.Second)
			return &connect.Connection{Backend: store.NewMemory()}, nil
		}
		if code := cli.Run(t.Context(), cli.Environment{Out: &out, Err: &errs, Connect: open}, []string{"channel", "list"}); code != exit.OK {
			t.Errorf("exit %d", code)
		}
		if got := errs.String(); !strings.HasPrefix(got, "… waiting for Nacos at ") || strings.Count(got, "\n") != 1 {
			t.Errorf("got %q", got)
		}
	})
}
