package store

import (
	"encoding/json"
	"reflect"
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestEarlierVersionsDoNotSeeExternalInstancesInACertificate(t *testing.T) {
	reporting := []Evidence{{Service: "order", Boot: "a", Own: true}, {Service: "stock", Boot: "b", Own: true, Version: sdk.Guarded}}
	c := &Certificate{
		Roster:    append(reporting[:2:2], Evidence{Service: "stock", Boot: "c", Own: true, IsExternal: true}),
		Processes: map[string]int{"order": 2, "stock": 3}, // an earlier certificate had more
	}
	text, err := json.Marshal(toStored(c))
	if err != nil {
		t.Fatal(err)
	}
	var earlier Certificate
	want := Certificate{Roster: reporting, Processes: map[string]int{"order": 2}}
	if err := json.Unmarshal(text, &earlier); err != nil || !reflect.DeepEqual(earlier, want) {
		t.Errorf("an earlier version got %+v, %v; want %+v", earlier, err, want)
	}
	stored := storedCertificate{Certificate: &Certificate{}}
	if err := json.Unmarshal(text, &stored); err != nil || !reflect.DeepEqual(stored.certificate(), c) {
		t.Errorf("got %+v, %v; want %+v", stored.certificate(), err, c)
	}
}
