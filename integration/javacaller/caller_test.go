package javacaller_test

import (
	"context"
	"os"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/javacaller"
	"github.com/bluegreen-go/bluegreen/integration/loopback"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
)

// The suites plaincallers and journeys test the other functions of the caller: its counters, the
// load, and the received lists.
func TestMain(m *testing.M) { os.Exit(loopback.Shared(m, nacos.Prepare, javacaller.Prepare)) }

func TestCallFailsWithoutProviders(t *testing.T) {
	s := nacos.Shared(t)
	c := javacaller.Start(t, javacaller.Config{
		Registry: s.Addr(), Interface: "bluegreen.integration.Nobody", Methods: []string{"Ask"}, Timeout: time.Second,
	})
	if got, err := c.Call(3, 0); err != nil || got.Failed() != 3 || got.Total() != 3 {
		t.Errorf("calls to nobody: %v, %v, want three failed calls", got, err)
	}
	if _, err := c.StopLoad(); err == nil {
		t.Error("StopLoad without a load = nil, want an error")
	}
}

func TestInvalidConfigIsRejected(t *testing.T) {
	for name, cfg := range map[string]javacaller.Config{
		"interface":  {Interface: "a b", Methods: []string{"M"}},
		"method":     {Interface: "a.B", Methods: []string{"M();"}},
		"no methods": {Interface: "a.B"},
	} {
		t.Run(name, func(t *testing.T) {
			if javacaller.Prepare(t.Context()) != nil {
				t.Skip("no Java here")
			}
			c, err := javacaller.Run(context.Background(), cfg)
			if err == nil {
				c.Stop()
				t.Error("Run = nil error, want one")
			}
		})
	}
}

func TestWatcherNeedsNoInterface(t *testing.T) {
	s := nacos.Shared(t)
	c := javacaller.Start(t, javacaller.Config{Registry: s.Addr()})
	if _, err := c.Call(1, 0); err == nil {
		t.Error("Call without an interface = nil, want an error")
	}
	if err := c.Watch("a b", "DEFAULT_GROUP"); err == nil {
		t.Error("Watch of a name with a space = nil, want an error")
	}
}
