package sdk

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

// sectionPart is an adapter that package sdk does not know.
type sectionPart struct{ value atomic.Pointer[any] }

func (*sectionPart) Behind(*Channel) []Blocker { return nil }
func (p *sectionPart) Section() any            { return *p.value.Load() }

type cacheSection struct{ Generation, Hits int }

func (s cacheSection) ChangeKey() string { return fmt.Sprint(s.Generation) }

func TestSectionsAreReported(t *testing.T) {
	withReportingClient(t, 0, func(t *testing.T, w *testClient, r *recordingReporter, _ *blockingPart) {
		part := &sectionPart{}
		part.value.Store(new(any))
		w.client.AddPart("cache", part)
		time.Sleep(time.Second)
		before := r.reportCount()
		for i, tt := range []struct {
			value   any
			reports int // since the start
			want    []cacheSection
			problem string
		}{
			{cacheSection{1, 5}, 1, []cacheSection{{1, 5}}, ""},
			{cacheSection{1, 6}, 1, []cacheSection{{1, 5}}, ""},
			{cacheSection{2, 7}, 2, []cacheSection{{2, 7}}, ""},
			{map[string]int{"Hits": 8}, 3, []cacheSection{{0, 8}}, ""},
			{map[string]int{"Hits": 9}, 4, []cacheSection{{0, 9}}, ""},
			{strings.Repeat("x", maxSectionBytes), 5, nil, "section cache is omitted from the report: the section is larger than 4096 bytes"},
			{func() {}, 6, nil, "section cache is omitted from the report: json: unsupported type: func()"},
			{nil, 7, nil, ""},
		} {
			part.value.Store(&tt.value)
			w.client.Recheck()
			time.Sleep(time.Second)
			w.wantReportCount(r, before, tt.reports)
			last, _ := r.last(t)
			got, err := ReadSections[cacheSection](&last, "cache")
			if err != nil || !slices.Equal(got, tt.want) || strings.Join(message.Strings(last.Problems), "") != tt.problem {
				t.Errorf("step %d: got %v, %v, problems %q, want %v, %q", i, got, err, last.Problems, tt.want, tt.problem)
			}
			if _, err := ReadSections[string](&last, "cache"); (err != nil) != (len(tt.want) > 0) {
				t.Errorf("step %d: decoding into another type: got %v", i, err)
			}
		}
	})
}
