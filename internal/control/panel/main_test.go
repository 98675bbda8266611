package panel

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
)

func TestMain(m *testing.M) {
	eventually.PollInterval = 250 * time.Millisecond // reloads must stay below the panel's limit of requests
	leakcheck.Main(m)
}
