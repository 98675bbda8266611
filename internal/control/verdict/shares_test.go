package verdict

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The fault is too small for the totals, and all of its intervals lie before the last publish.
func TestNewMonitorReadsEarlierSharesFromTheHistory(t *testing.T) {
	s := newShop(1)
	s.setNewCodeFailureRate(0.04)
	s.simulateRelease(50)
	s.Channel.APIVersion = sdk.APIVersion
	earlier, err := s.Channel.Document()
	if err != nil {
		t.Fatal(err)
	}
	history, err := sdk.Render(map[string][]documents.Entry{"entries": {{Revision: s.Channel.Revision, Document: earlier}}})
	if err != nil {
		t.Fatal(err)
	}
	s.simulateTraffic(time.Minute)
	s.SetBlueShare(60)

	var m Monitor
	reads := 0
	load := func(_ context.Context, dataID string) (string, error) {
		if dataID != catalog.History+"checkout" {
			return "", nil
		}
		if reads++; reads == 1 {
			return "", errors.New("unavailable")
		}
		return history, nil
	}
	for _, want := range []string{"undecided, but .*", "worse: payment.*", "worse: payment.*"} {
		wantVerdict(t, m.Judge(t.Context(), Trial{Channel: s.Channel, New: blue, Reports: s.Reports(), Now: s.Now}, nil, load), want)
		s.Publish(func(*sdk.Channel) {})
	}
	if reads != 2 {
		t.Errorf("got %d reads, want none after the first that succeeds", reads)
	}
}

func TestStableColorCanBeOnTrial(t *testing.T) {
	s := newShop(1)
	s.setNewCodeFailureRate(0.3)
	s.simulateRelease(10)
	s.Channel.Release.Stable = blue
	wantVerdict(t, Judge(Trial{Channel: s.Channel, New: blue, Reports: s.Reports(), Now: s.Now, shares: s.shares}), "worse: payment.*")
}
