package store

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// backendWithGap cannot read one document.
type backendWithGap struct {
	*Memory

	dataID string
}

func (b backendWithGap) Load(ctx context.Context, dataID string) (string, error) {
	if dataID == b.dataID {
		return "", errors.New("refused")
	}
	return b.Memory.Load(ctx, dataID)
}

func TestLintReadsTheRegistryOnceAndNamesWhatItLacks(t *testing.T) {
	memory := NewMemory()
	for i := range 5 {
		if _, err := New(memory).Create(t.Context(), fmt.Sprint("team-", i), []string{fmt.Sprint("service-", i)}); err != nil {
			t.Fatal(err)
		}
	}
	reads := 0
	registry := WithRegistry(func(context.Context, []string) (map[string][]Instance, error) {
		reads++
		return nil, errors.New("refused")
	})
	findings, err := New(backendWithGap{memory, sdk.ChannelDataID("team-1")}, registry, WithRetryTimeout(0)).Lint(t.Context())
	if err != nil || reads != 1 {
		t.Fatalf("got the error %v and %d reads of the registry, want one read", err, reads)
	}
	var problems []string
	for _, f := range findings {
		if f.Severity == SeverityProblem {
			problems = append(problems, f.Code+" "+f.Where)
		}
	}
	if want := []string{"unread-document registry", "unread-document " + sdk.ChannelDataID("team-1")}; !slices.Equal(problems, want) {
		t.Errorf("got the problems %q, want %q", problems, want)
	}
	if !slices.ContainsFunc(findings, func(f Finding) bool { return f.Where == "channel team-4" }) {
		t.Errorf("got no finding for the last channel, which has no process: %v", findings)
	}
}
