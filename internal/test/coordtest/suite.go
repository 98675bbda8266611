// Package coordtest tests implementations of [job.Coordinator]: the one in memory, and the one for
// Nacos with the devstack and with a real Nacos.
package coordtest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/job"
)

// Target is the implementation under test.
type Target struct {
	// Open returns a coordinator for another process on this host. It is closed at the end of the
	// test.
	Open func(t testing.TB) job.Coordinator
	// Rounds is how often the processes compete for a document; 0 means 5. With Nacos, a client
	// can read a document only five times per second.
	Rounds int
	// Cut disconnects all clients, calls during, and reconnects them. It is nil if there are no
	// connections.
	Cut func(t testing.TB, during func())
	// Restart restarts the server, which keeps its documents. It is nil if there is no server.
	Restart func(t testing.TB)
}

// Run runs the suite: first all tests that do not disturb the server, in parallel, and then the
// others.
func Run(t *testing.T, target Target) {
	if target.Rounds == 0 {
		target.Rounds = 5
	}
	s := suite{Target: target, namePrefix: fmt.Sprintf("coordtest.%08x.", rand.Uint32())}
	t.Run("calm", func(t *testing.T) {
		for name, test := range map[string]func(*testing.T){
			"publish": s.testPublish, "one wins": s.testOnlyOneWriterWins, "sum": s.testConcurrentIncrements, "watch": s.testWatch,
			"members": s.testMembers, "members are notified": s.testMemberNotifications, "context ends": s.testCanceledContext,
		} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				test(t)
			})
		}
	})
	t.Run("many concurrent claims", s.testManyConcurrentClaims)
	if target.Cut != nil {
		t.Run("cut", s.testDisconnect)
	}
	if target.Restart != nil {
		t.Run("restart", s.testServerRestart)
	}
}

type suite struct {
	Target
	namePrefix string // prefix of all names, because a real server keeps them
}

// notificationTimeout is how long a test waits for a notification before it changes the list or document
// again. A single notification can get lost.
const notificationTimeout = time.Second

// becomesTrueInTime reports whether the condition holds within notificationTimeout.
func becomesTrueInTime(condition func() bool) bool {
	for deadline := time.Now().Add(notificationTimeout); !condition(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			return false
		}
	}
	return true
}

// testContext returns a context for all requests of a test.
func testContext(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), 2*eventually.Limit)
	t.Cleanup(cancel)
	return ctx
}

// awaitContent waits until a document has the content.
func awaitContent(ctx context.Context, t testing.TB, c job.Coordinator, id, want string) {
	t.Helper()
	got, err := "", error(nil)
	defer func() {
		if t.Failed() {
			t.Logf("%s = %q, %v, want %q", id, got, err, want)
		}
	}()
	eventually.True(t, id+" is seen", func() bool {
		got, err = c.Load(ctx, id)
		return err == nil && got == want
	})
}
