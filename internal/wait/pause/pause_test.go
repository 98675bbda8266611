package pause

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		for _, tt := range []struct {
			name  string
			ctx   context.Context
			d     time.Duration
			stood bool
			took  time.Duration
		}{
			{"some time", t.Context(), time.Second, true, time.Second},
			{"none", t.Context(), 0, true, 0},
			{"over already", t.Context(), -time.Second, true, 0},
			{"ended", ended, time.Second, false, 0},
			{"ended, and over already", ended, -time.Second, false, 0},
		} {
			began := time.Now()
			if stood := For(tt.ctx, tt.d); stood != tt.stood || time.Since(began) != tt.took {
				t.Errorf("%s: %t after %v, want %t after %v", tt.name, stood, time.Since(began), tt.stood, tt.took)
			}
		}
	})
}

func TestUntil(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, tt := range []struct {
			name               string
			limit, comes, want time.Duration
		}{
			{"a change", time.Minute, time.Second, time.Second},
			{"the limit", time.Second, time.Minute, time.Second},
			{"no limit", 0, time.Hour, time.Hour},
			{"a limit that is over", -time.Second, time.Hour, 0},
		} {
			change := make(chan struct{}, 1)
			comes := time.AfterFunc(tt.comes, func() { change <- struct{}{} })
			began := time.Now()
			Until(t.Context(), change, tt.limit)
			if took := time.Since(began); took != tt.want {
				t.Errorf("%s: after %v, want %v", tt.name, took, tt.want)
			}
			comes.Stop()
		}
	})
}
