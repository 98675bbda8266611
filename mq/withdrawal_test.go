package mq

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestWithdrawnColorStopsWithoutASuccessor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newBlueGreenSubscribers(t)
		blue := s.clients[sdk.Blue]
		defer s.shutDown(s.clients[sdk.Green], blue)
		s.publishStages(100, sdk.Full, sdk.Full)
		s.awaitGroups("both", baseGroup|blueGroup, baseGroup|greenGroup)
		s.broker.mu.Lock()
		s.broker.outageErr = errors.New("no name server")
		s.broker.mu.Unlock()
		sdktest.Withdraw(t, blue, 30*time.Second)
		began := time.Now()
		synctest.Wait()
		if got := s.broker.groupsWithColor(sdk.Blue); got != 0 {
			t.Errorf("got blue in %v, want no group", got)
		}
		calls := NewCalls(blue, sub.Group, func(context.Context, string, Stamp) (bool, error) { return true, nil })
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		succeeded := calls.callHandler(ctx, Delivery{}, func(ctx context.Context) bool { <-ctx.Done(); return true })
		if got := time.Since(began); succeeded || got != 30*time.Second {
			t.Errorf("got success %t after %s, want a failure after 30s", succeeded, got)
		}
		if _, err := calls.Owns(ctx, sub.Topic, Stamp{}); err == nil {
			t.Error("got a decision about a fetched message, want it left to another member")
		}
	})
}
