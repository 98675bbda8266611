package jsonstream

import (
	"encoding/json"
	"maps"
	"reflect"
	"strings"
	"testing"
)

// FuzzMembers: Members finds what the standard decoder finds.
func FuzzMembers(f *testing.F) {
	for _, text := range []string{`{}`, `{ }`, `{"a":1}`, ` { "a\":," : "}\\" , "b":[1,{"c":"]"}],"\u00e9":{"d":null},"a":true } `, "{\"\xff\":\"\"}"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var want map[string]json.RawMessage
		if json.Unmarshal([]byte(text), &want) != nil || want == nil {
			return
		}
		if got := maps.Collect(Members(json.RawMessage(strings.TrimSpace(text)))); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	})
}
