package journey

import (
	"errors"
	"math"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// bystanderRow releases order. Only the unchanged settle has a client for search, and it makes no call.
func bystanderRow() Row {
	chain := []script.Service{
		{Name: "order", Adapter: script.HTTP},
		{Name: "settle", Adapter: script.Job},
		{Name: "search", Adapter: script.GRPC, GetsEvery: math.MaxInt64},
	}
	return Row{"train/bystander crashes", chain, releaseDespiteBystander, false}
}

func releaseDespiteBystander(j *Journey) {
	train := combination{"order": New}
	apply := j.applyVersions("night", train, train, "{manual: true}")
	j.AwaitStatus("waiting")
	for range 2 {
		j.Crash("search@blue")
		pause.For(j.t.Context(), 12*time.Second) // the runner must see each process
	}
	j.await("the runner tells of the crashes", func() error {
		if !strings.Contains(j.read("apply.log"), "a service has trouble: search: number of crashes: 2 on blue") {
			return errors.New("the log of apply lacks them")
		}
		return nil
	})
	j.Do("promote", channel)
	apply.ExpectExit(0)
}
