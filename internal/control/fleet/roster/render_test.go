package roster

import (
	"reflect"
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// storedRoster has each field of a [Document].
const storedRoster = `apiVersion: bluegreen/v1
channel: checkout
revision: 1
began: 2
processes:
  order/blue:
    - {boot: "123", host: h, pid: 1, start: '2027-01-02T03:04:05.5Z', excused: true}
    - {boot: b}
dead:
  - boot: c
    by: alice
    at: 2027-01-02T03:04:05Z
    reason: the host is off
unkept: 3
`

func TestStoredRosterHasOneLineForEachProcess(t *testing.T) {
	d, err := parse("checkout", storedRoster)
	if err != nil {
		t.Fatal(err)
	}
	for field, value := range reflect.ValueOf(*d).Fields() {
		if field.IsExported() && value.IsZero() {
			t.Errorf("add the field %s to storedRoster", field.Name)
		}
	}
	if got, err := sdk.Render(d); err != nil || got != storedRoster {
		t.Errorf("got %v and\n%s\nwant\n%s", err, got, storedRoster)
	}
}
