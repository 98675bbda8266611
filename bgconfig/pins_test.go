package bgconfig

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// lateSource fails all reads before a time.
type lateSource struct {
	sdk.Source

	returnsAt time.Time
}

func (s lateSource) Load(ctx context.Context, dataID string) (string, error) {
	if time.Now().Before(s.returnsAt) {
		return "", errors.New("connection refused")
	}
	return s.Source.Load(ctx, dataID)
}

// The client stops waiting for its rules after 30 s.
func TestNewHostReadsTheOriginalBeforeItsRules(t *testing.T) {
	for rulesDelay, want := range map[time.Duration]string{35 * time.Second: "new", time.Hour: "old"} {
		withCluster(t, func(c *cluster) {
			c.begin("new", withConfig+withCode)
			c.runUntilStep("share blue=1 green=0")
			began := time.Now()
			id := sdk.Identity{Service: "order", Color: sdk.Blue, Version: "v2", Host: "new"}
			client := sdktest.NewClient(c.t, id, lateSource{c.nacos.Memory, began.Add(rulesDelay)})
			d := processOf(client).follow(appconfig.NewName("", appconfig.DefaultGroup, dataID), c.nacos.configs)
			c.must(d.awaitContent())
			if got, took := d.Content(), time.Since(began); got != want || took > time.Minute {
				c.t.Errorf("rules after %v: got %q after %v, want %q within a minute", rulesDelay, got, took, want)
			}
		})
	}
}
