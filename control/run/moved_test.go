package run

import (
	"errors"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/control/run/internal/record"
)

func TestInputOnOutdatedRevisionIsRefused(t *testing.T) {
	log := []Change{{Revision: 3, Input: record.Begin}, {Revision: 4, Input: Done}, {Revision: 5, Input: Pause, By: "bob"}, {Revision: 6, Input: Resume, By: "bob"}, {Revision: 7, Input: Elapsed}}
	tests := []struct {
		name string
		at   int64
		in   Input
		want string // part of the error; "": no error
	}{
		{"whatever the revision", 0, Continue, ""},
		{"the present one", 7, Continue, ""},
		{"a step went on by itself", 6, Continue, "elapsed"},
		{"to abort still means the same", 6, Abort, ""},
		{"to pause still means the same", 6, Pause, ""},
		{"a person was faster", 4, Abort, "by bob"},
		{"another release", 2, Abort, "begin"},
		{"a release from before the log", 1, Abort, "begin"},
		{"a later one", 9, Continue, "since revision 9"},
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
