package workaround

import (
	"encoding/json"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"dubbo.apache.org/dubbo-go/v3/metadata/info"
	"dubbo.apache.org/dubbo-go/v3/metadata/report"
)

// lateMetadata serves the metadata of each revision from a certain time on, and those of other revisions never.
type lateMetadata struct {
	report.MetadataReport
	readableAt map[string]time.Time
	refusal    error // of all reads; may be nil
}

func (lateMetadata) PublishAppMetadata(string, string, *info.MetadataInfo) error { return nil }

func (m lateMetadata) GetAppMetadata(_, revision string) (*info.MetadataInfo, error) {
	if m.refusal != nil {
		return nil, m.refusal
	}
	if at, ok := m.readableAt[revision]; !ok || time.Now().Before(at) {
		return nil, json.Unmarshal(nil, &info.MetadataInfo{})
	}
	return &info.MetadataInfo{}, nil
}

func TestProviderWaitsOnlyWhileItsMetadataAreMissing(t *testing.T) {
	for name, c := range map[string]struct {
		readableAfter, wantWait time.Duration
		refusal                 error
	}{
		"at once":      {},
		"late":         {readableAfter: time.Second, wantWait: 1250 * time.Millisecond},
		"too late":     {readableAfter: time.Hour, wantWait: 3 * time.Second},
		"read refused": {readableAfter: time.Hour, refusal: errors.New("authorization failed")},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				r := readBackReport{lateMetadata{readableAt: map[string]time.Time{"a": began.Add(c.readableAfter)}, refusal: c.refusal}}
				if err := r.PublishAppMetadata("order", "a", &info.MetadataInfo{}); err != nil || time.Since(began) != c.wantWait {
					t.Errorf("got %v after %v, want no error after %v", err, time.Since(began), c.wantWait)
				}
			})
		})
	}
}
