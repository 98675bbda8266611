package bluegreen

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/wrappertest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// A watch that starts after the connection has opened is retried after an error, unless a retry
// cannot help. It ends with its context.
func TestWatchIsRetriedUnlessErrorIsPermanent(t *testing.T) {
	down := errors.New("down")
	for _, c := range []struct {
		name    string
		errs    []error // of the first attempts
		watched bool
		records int
	}{
		{"at once", nil, true, 0},
		{"after errors", []error{down, down, errors.New("busy")}, true, 2},
		{"closed", []error{nacos.ErrClosed}, false, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var log bytes.Buffer
				attempts, watched := 0, false
				ctx, cancel := context.WithCancel(t.Context())
				go watchWithRetry(ctx, slog.New(slog.NewTextHandler(&log, nil)), "doc", func() (func(), error) {
					if attempts++; attempts <= len(c.errs) {
						return nil, c.errs[attempts-1]
					}
					watched = true
					return func() { watched = false }, nil
				})
				time.Sleep(time.Hour) // in the bubble
				synctest.Wait()
				if watched != c.watched {
					t.Errorf("watched %t after %d attempts, want %t", watched, attempts, c.watched)
				}
				if got := strings.Count(log.String(), "cannot watch"); got != c.records {
					t.Errorf("%d records, want %d, one for each new error:\n%s", got, c.records, log.String())
				}
				cancel()
				synctest.Wait()
				if watched {
					t.Error("still watched after the end of the context")
				}
			})
		})
	}
}

func TestConnectionUsesTheLoggerOfTheClient(t *testing.T) {
	t.Setenv(nacos.EnvAddress, "")
	app, err := Start("gateway", WithNacos(nacos.Config{Address: devstack.RunT(t).Addr()}),
		WithClient(sdk.WithLastGoodFile(""), sdk.WithLogger(slog.New(slog.DiscardHandler))))
	if err != nil {
		t.Fatal(err)
	}
	if app.nacosConn.log != app.client.Logger() {
		t.Error("the connection has another logger than the client")
	}
	if err := app.Stop(); err != nil {
		t.Errorf("Stop: %v", err)
	}
}

func TestConnectionHasAllMethodsForServices(t *testing.T) {
	wrappertest.CheckMethods(t, &nacosConnection{}, &nacos.Nacos{},
		"Agents", "AgentsIn", "ConfigGroup", "List", "Remove", "SelfTest", "CheckWritable", "CheckAbilities", "CheckAdminAPI", // for operators
		"Reporter", "String", "GoString")
}
