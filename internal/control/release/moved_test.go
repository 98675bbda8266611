package release

import (
	"errors"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

func TestInputOnOutdatedRevisionIsRefused(t *testing.T) {
	log := []record.Change{{Revision: 3, Input: record.Begin}, {Revision: 4, Input: record.Done}, {Revision: 5, Input: record.Pause, By: "bob"}, {Revision: 6, Input: record.Resume, By: "bob"}, {Revision: 7, Input: record.Elapsed}}
	tests := []struct {
		name string
		at   int64
		in   record.Input
		want string // part of the error; "": no error
	}{
		{"whatever the revision", 0, record.Continue, ""},
		{"the present one", 7, record.Continue, ""},
		{"a step went on by itself", 6, record.Continue, "elapsed"},
		{"to abort still means the same", 6, record.Abort, ""},
		{"to pause still means the same", 6, record.Pause, ""},
		{"a person was faster", 4, record.Abort, "by bob"},
		{"another release", 2, record.Abort, "begin"},
		{"a release from before the log", 1, record.Abort, "begin"},
		{"a later one", 9, record.Continue, "since revision 9"},
	}
	for _, tt := range tests {
		rec := &record.Record{Channel: "checkout", Revision: 7, Log: log}
		err := checkExpectedRevision(rec, tt.at, tt.in)
		moved, isMoved := errors.AsType[*MovedError](err)
		switch {
		case tt.want == "" && err != nil, tt.want != "" && (!isMoved || !strings.Contains(err.Error(), tt.want)):
			t.Errorf("%s: got %v, want %q", tt.name, err, tt.want)
		case isMoved && moved.At != tt.at:
			t.Errorf("%s: decided on %d, want %d", tt.name, moved.At, tt.at)
		}
	}
}
