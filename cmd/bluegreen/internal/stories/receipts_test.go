package stories

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

func TestWorkOutlivesItsRequestButNoRestartCutsIt(t *testing.T) {
	for name, c := range map[string]struct {
		story string
		want  record.Status
	}{
		"a release":  {"", record.Completed},
		"restarts":   {"protocol=grpc stop:stock-green/1s@start stop:stock-blue/1s@share-blue+5s", record.Completed},
		"a rollback": {"processes=1 rollback@deploy-green+1s", record.GivenUp},
	} {
		t.Run(name, func(t *testing.T) {
			r := tell(t, parse(t, "rate=20 work=receipts "+c.story), 1)
			if got := r.Record.State.Status; got != c.want || r.Work["receipt"] < 50 || r.Work["cut receipt"] > 0 {
				t.Errorf("got %s with the work %v; want %s, at least 50 receipts, and none cut", got, r.Work, c.want)
			}
		})
	}
}
