package nacos

// The tests of this package do not run with the race detector: nacos-sdk-go has data races in its
// reconnects and in its service cache.

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }
