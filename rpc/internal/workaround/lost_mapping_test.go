package workaround

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/metadata/mapping"

	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// slowMapping takes long for its first write, and refuses a number of writes.
type slowMapping struct {
	mapping.ServiceNameMapping
	refusals, writes int
}

func (m *slowMapping) Map(*common.URL) error {
	if m.writes++; m.writes == 1 {
		time.Sleep(2 * mappingRetryTimeout)
	}
	if m.writes <= m.refusals {
		return errors.New("config already exist")
	}
	return nil
}

func TestConflictAfterASlowWriteIsRetried(t *testing.T) {
	for refusals, want := range map[int]bool{1: true, 1000: false} {
		synctest.Test(t, func(t *testing.T) {
			source, _ := sdk.NewMemorySource()
			m := NewMapping(&slowMapping{refusals: refusals}, sdktest.NewClient(t, sdk.Identity{Service: "stock"}, source))
			if err := m.Map(common.NewURLWithOptions()); (err == nil) != want {
				t.Errorf("%d refusals: got the error %v, want success: %t", refusals, err, want)
			}
		})
	}
}

func TestStartingProcessIsNotReadyWhileItsMappingIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source, _ := sdk.NewMemorySource()
		client := sdktest.NewClient(t, sdk.Identity{Service: "stock"}, source)
		m, written := NewMapping(&slowMapping{refusals: 6}, client), make(chan error)
		go func() { written <- m.Map(common.NewURLWithOptions()) }()
		time.Sleep(2*mappingRetryTimeout + time.Second)
		if err := client.Process().Readiness.Err(); err == nil {
			t.Error("the process is ready during the retries")
		}
		if err := errors.Join(<-written, client.Process().Readiness.Err()); err != nil {
			t.Errorf("got %v after the write, want a ready process", err)
		}
	})
}
