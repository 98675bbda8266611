package workaround

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/process/readiness"
)

const disconnected = "Could not publish the metadata: client not connected, current status:STARTING"

func TestMetadataWritesWaitOnlyForAnUnavailableNacos(t *testing.T) {
	for name, c := range map[string]struct {
		text                 string
		outage               time.Duration
		isStopping, succeeds bool
		isDisconnected       bool
	}{
		"an outage":                     {text: disconnected, outage: time.Minute, succeeds: true},
		"an outage beyond the end":      {text: disconnected, outage: time.Hour},
		"a write of the stop":           {text: disconnected, outage: time.Minute, isStopping: true},
		"a Nacos that has just started": {text: "user not found!", outage: 15 * time.Second, succeeds: true},
		"a wrong password":              {text: "user not found!", outage: time.Minute},
		"a read in an outage":           {text: failedRead, outage: time.Minute, isDisconnected: true, succeeds: true},
		"a read with a wrong password":  {text: failedRead, outage: time.Minute},
		"a missing right":               {text: "Could not publish the metadata: authorization failed!", outage: time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
			defer cancel()
			w := &MetadataWriter{log: slog.New(slog.DiscardHandler), ctx: ctx, admission: new(readiness.Checks).NewAdmission()}
			w.isStopping.Store(c.isStopping)
			w.isInOutage = func() bool { return c.isDisconnected }
			began := time.Now()
			err := w.retry(func() error {
				if !w.IsWriting() {
					t.Errorf("%s: the write is not pending", name)
				}
				if time.Since(began) < c.outage {
					return errors.New(c.text)
				}
				return nil
			})
			if (err == nil) != c.succeeds || w.IsWriting() {
				t.Errorf("%s: got the error %v and a pending write %t, want success %t", name, err, w.IsWriting(), c.succeeds)
			}
		})
	}
}

func TestServingProcessOutlastsANacosWithoutUsers(t *testing.T) {
	for _, wasReady := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			checks, began := new(readiness.Checks), time.Now()
			w := &MetadataWriter{log: slog.New(slog.DiscardHandler), ctx: t.Context(), admission: checks.NewAdmission()}
			time.AfterFunc(30*time.Second, func() { _ = checks.Probe(wasReady) })
			err := w.retry(func() error {
				switch elapsed := time.Since(began); {
				case elapsed < time.Minute:
					return errors.New(disconnected)
				case elapsed < time.Hour:
					return errors.New("user not found")
				}
				return nil
			})
			if (err == nil) != wasReady {
				t.Errorf("ready in the outage: %t, but got the error %v", wasReady, err)
			}
		})
	}
}
