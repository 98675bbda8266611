package verdict

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestSlowReadOfGoodbyesBlocksNoOtherVerdict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &monitoredShop{shop: newShop(1)}
		m.SetBlueShare(10)
		m.advanceTime(time.Minute)
		m.Kill(m.ProcessesOf("payment", blue)[0])
		load := func(context.Context, string) (string, error) { time.Sleep(time.Second); return "", nil }
		began := time.Now()
		var verdicts sync.WaitGroup
		for range 2 {
			trial := Trial{Channel: m.Channel, New: blue, Reports: m.Reports(), Now: m.Now}
			verdicts.Go(func() { m.monitor.Judge(t.Context(), trial, nil, load) })
		}
		if verdicts.Wait(); time.Since(began) != time.Second {
			t.Errorf("got two verdicts after %v, want them after one read of 1s", time.Since(began))
		}
	})
}
