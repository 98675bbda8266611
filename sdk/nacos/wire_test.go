package nacos

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/wiretest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const corpus = "../../tracing/testdata/wire/"

// Agent reports of version 1 keep their meaning, and current reports contain the same fields in
// the same places. Readers ignore additions of later versions.
func TestWireReports(t *testing.T) {
	for _, folder := range []string{"v1", "later"} {
		for _, c := range wiretest.Cases(t, corpus+folder, "report", ".parts") {
			t.Run(folder+"/"+c.Name, func(t *testing.T) {
				var parts []map[string]string
				if err := json.Unmarshal([]byte(c.Text), &parts); err != nil {
					t.Fatal(err)
				}
				got, err := decodeParts(parts)
				if c.Err != "" {
					if err == nil || !strings.Contains(err.Error(), c.Err) {
						t.Errorf("error %v, want %q", err, c.Err)
					}
					return
				}
				if err != nil {
					t.Fatal(err)
				}
				utc := got
				utc.At, utc.Identity.Start = got.At.UTC(), got.Identity.Start.UTC()
				for _, diff := range wiretest.DiffSubset(c.Want, wiretest.ToJSONValue(t, utc)) {
					t.Error(diff)
				}
				if folder == "v1" {
					wantSameWireFormat(t, parts, got)
				}
			})
		}
	}
}

// wantSameWireFormat compares the current output with the output of version 1 for the same report.
func wantSameWireFormat(t *testing.T, before []map[string]string, r sdk.Report) {
	t.Helper()
	now, err := encodeParts(&r)
	if err != nil {
		t.Fatal(err)
	}
	for _, part := range now {
		for _, key := range []string{partNumberKey, partCountKey, sequenceKey, bootIDKey} {
			if part[key] == "" {
				t.Errorf("a part lacks %q: %v", key, part)
			}
		}
	}
	for _, diff := range wiretest.DiffSubset(joinParts(t, before), joinParts(t, now)) {
		t.Errorf("written today: %s", diff)
	}
}

// joinParts returns the text of the parts, in the order in which version 1 wrote them.
func joinParts(t *testing.T, parts []map[string]string) any {
	t.Helper()
	var text strings.Builder
	for _, p := range parts {
		text.WriteString(p["d"])
	}
	var v map[string]any
	if err := json.Unmarshal([]byte(text.String()), &v); err != nil {
		t.Fatal(err)
	}
	return v
}
