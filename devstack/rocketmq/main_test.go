package rocketmq_test

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"runtime"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/rocketmqconformance"
)

// serverStackMarker is a part of the stack trace of every goroutine of a server.
const serverStackMarker = "/devstack/internal/rmqwire."

// TestMain checks for goroutines of closed servers. It cannot check for all remaining goroutines,
// because rocketmq-client-go leaves many behind, for half a minute, an hour or a month. The tests
// of the server's own package use no client and check for all of them.
func TestMain(m *testing.M) {
	rocketmqconformance.SilenceClients()
	if err := flag.Set("test.parallel", "8"); err != nil { // most tests wait
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	code := m.Run()
	if stacks := leakedGoroutines(); code == 0 && stacks != nil {
		fmt.Fprintf(os.Stderr, "goroutines of closed servers:\n%s\n", stacks)
		code = 1
	}
	os.Exit(code)
}

func leakedGoroutines() []byte {
	for deadline := time.Now().Add(time.Minute); ; runtime.Gosched() {
		stacks := make([]byte, 16<<20)
		stacks = stacks[:runtime.Stack(stacks, true)]
		if !bytes.Contains(stacks, []byte(serverStackMarker)) {
			return nil
		}
		if time.Now().After(deadline) {
			return stacks
		}
	}
}
