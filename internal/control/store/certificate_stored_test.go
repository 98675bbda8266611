package store

import (
	"encoding/json"
	"reflect"
	"testing"
)

func TestCertificateOfVersion0100GetsItsExternalInstancesBack(t *testing.T) {
	const text = `{"roster": [{"service": "order", "boot": "a"}], "processes": {"order": 2},
		"instances": [{"service": "stock", "boot": "c", "external": true}], "instanceCounts": {"stock": 3}}`
	want := &Certificate{
		Roster:    []Evidence{{Service: "order", Boot: "a"}, {Service: "stock", Boot: "c", IsExternal: true}},
		Processes: map[string]int{"order": 2, "stock": 3},
	}
	stored := storedCertificate{Certificate: &Certificate{}}
	if err := json.Unmarshal([]byte(text), &stored); err != nil || !reflect.DeepEqual(stored.certificate(), want) {
		t.Errorf("got %+v, %v; want %+v", stored.certificate(), err, want)
	}
}
