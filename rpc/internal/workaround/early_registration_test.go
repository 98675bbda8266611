package workaround

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestListenersProveThatThisProcessListens(t *testing.T) {
	const never = 1000 * time.Hour
	for name, c := range map[string]struct {
		ownAfter, acceptsAfter time.Duration
		isUnknown              bool
		bindErr                error
		minWait, maxWait       time.Duration
		failure                string
		failsForEver           bool
	}{
		"listens soon":       {ownAfter: time.Second, acceptsAfter: time.Second, minWait: time.Second, maxWait: 2 * time.Second},
		"port in use":        {ownAfter: never, failure: "10.0.0.1:20000: address already in use", failsForEver: true},
		"foreign address":    {ownAfter: never, acceptsAfter: never, bindErr: errors.New("cannot assign"), minWait: listenTimeout, maxWait: 4 * time.Second, failure: "cannot assign", failsForEver: true},
		"late":               {ownAfter: 10 * time.Second, acceptsAfter: 10 * time.Second, minWait: listenTimeout, maxWait: 4 * time.Second, failure: "does not listen"},
		"unknown, accepting": {ownAfter: never, isUnknown: true},
		"unknown, refusing":  {ownAfter: never, acceptsAfter: never, isUnknown: true, minWait: listenTimeout, maxWait: 4 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				changes := make(chan error, 10)
				w, began := NewListeners(func(err error) { changes <- err }), time.Now()
				defer w.Close()
				w.sockets = sockets{
					isOwn:   func(int) (bool, bool) { return time.Since(began) >= c.ownAfter, !c.isUnknown },
					accepts: func(context.Context, string) bool { return time.Since(began) >= c.acceptsAfter },
					canBind: func(string) error { return c.bindErr },
				}
				w.Expect("10.0.0.1", "20000")
				w.Expect("10.0.0.1", "20000")
				if c.minWait > 0 && w.Err() == nil {
					t.Error("got no error while the server starts")
				}
				w.Await()
				if took := time.Since(began); took < c.minWait || took > c.maxWait {
					t.Errorf("got a wait of %v, want %v to %v", took, c.minWait, c.maxWait)
				}
				if err := w.Failure(); (err == nil) != (c.failure == "") || !strings.Contains(fmt.Sprint(err), c.failure) {
					t.Errorf("got the failure %v, want %q", err, c.failure)
				}
				time.Sleep(time.Minute)
				wantChanges := 1
				if c.failure != "" && !c.failsForEver {
					wantChanges = 2
				}
				if err := w.Err(); (err != nil) != c.failsForEver || len(changes) != wantChanges {
					t.Errorf("later: got %v and %d changes, want %d", err, len(changes), wantChanges)
				}
			})
		})
	}
}
