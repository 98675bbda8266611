package rulestest

import (
	"context"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// configReader is a server in the same process, such as the devstack. Its documents can be read
// without a request.
type configReader interface {
	Config(group, dataID string) (content string, ok bool)
}

// serverSource reads documents directly from a server.
type serverSource struct{ server configReader }

// SourceOf returns the rules of a server in the same process, for tests with many simulated
// processes.
func SourceOf(server configReader) sdk.Source { return serverSource{server} }

// checkInterval is the interval between two reads of a document, about as long as a push takes.
const checkInterval = 20 * time.Millisecond

func (s serverSource) Load(_ context.Context, dataID string) (string, error) {
	text, _ := s.server.Config(sdk.Group, dataID)
	return text, nil
}

func (s serverSource) Watch(dataID string, changed func(string)) (stop func(), err error) {
	ctx, cancel := context.WithCancel(context.Background())
	var watching sync.WaitGroup
	watching.Go(func() {
		tick := time.NewTicker(checkInterval)
		defer tick.Stop()
		for last := ""; ; {
			if text, _ := s.server.Config(sdk.Group, dataID); text != last {
				last = text
				changed(text)
			}
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
		}
	})
	return func() { cancel(); watching.Wait() }, nil
}
