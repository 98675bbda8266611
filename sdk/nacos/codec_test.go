package nacos

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/test/property"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func drawText(t *rapid.T, label string) string {
	return truncateText(rapid.StringN(0, 60, -1).Draw(t, label))
}

func drawList(t *rapid.T, label string) []string {
	n := rapid.IntRange(0, maxListEntries).Draw(t, label)
	if n == 0 {
		return nil
	}
	list := make([]string, n)
	for i := range list {
		list[i] = drawText(t, label)
	}
	return list
}

func drawCounts(t *rapid.T, label string) sdk.PerColor[int64] {
	return sdk.PerColor[int64]{Blue: rapid.Int64().Draw(t, label), Green: rapid.Int64().Draw(t, label)}
}

// drawLoad draws values with one decimal, like the written ones.
func drawLoad(t *rapid.T) sdk.Load {
	tenths := func(label string) float64 { return float64(rapid.IntRange(0, 1<<30).Draw(t, label)) / 10 }
	return sdk.Load{
		Revision: rapid.Int64().Draw(t, "measured at"), Started: sdk.PerColor[float64]{Blue: tenths("blue"), Green: tenths("green")},
		Peak: tenths("peak"), P99: time.Duration(rapid.IntRange(0, 1<<40).Draw(t, "p99")) * time.Microsecond, Drawn: sdk.PerColor[float64]{Blue: tenths("blue drawn"), Green: tenths("green drawn")}, InFlight: tenths("mean"), PeakInFlight: tenths("most"), Errors: drawCounts(t, "errors"), Warnings: drawCounts(t, "warnings"),
		P50: time.Duration(rapid.IntRange(0, 1<<40).Draw(t, "p50")) * time.Microsecond, Failed: drawCounts(t, "failed"),
	}
}

func drawReport(t *rapid.T) sdk.Report {
	r := sdk.Report{
		Identity: sdk.Identity{
			Service: "s" + drawText(t, "service"), Color: sdk.Color(rapid.IntRange(0, 2).Draw(t, "colour")),
			Version: drawText(t, "version"), Host: drawText(t, "host"), PID: rapid.IntRange(0, 1<<22).Draw(t, "pid"),
			Boot: rapid.StringMatching(`[0-9a-f]{12}`).Draw(t, "boot"), Start: fromUnixMillis(rapid.Int64Range(0, 1<<41).Draw(t, "start")),
		},
		Seq: rapid.Int64Range(0, 1<<62).Draw(t, "seq"), At: fromUnixMillis(rapid.Int64Range(0, 1<<41).Draw(t, "at")),
		Origin: sdk.Origin(rapid.IntRange(0, 3).Draw(t, "origin")), Index: rapid.Int64().Draw(t, "index"),
		Problems: drawMessages(t, "problems"), Caps: drawList(t, "caps"), Leaving: rapid.Bool().Draw(t, "leaving"),
		Traffic: float64(rapid.IntRange(0, 1e8).Draw(t, "traffic")) / 100,
		SDK:     rapid.SampledFrom([]string{"", "0.10.0"}).Draw(t, "sdk"),
	}
	for i := range rapid.IntRange(0, 32).Draw(t, "channels") {
		r.Channels = append(r.Channels, sdk.ChannelReport{
			Channel: fmt.Sprint("channel-", i), Revision: rapid.Int64().Draw(t, "revision"), Hash: drawText(t, "hash"),
			Converged: rapid.Int64().Draw(t, "converged"), Blind: drawMessages(t, "blind"),
			InFlight: drawCounts(t, "in flight"), Starts: drawCounts(t, "starts"), Load: drawLoad(t),
			Outcomes: rapid.StringMatching(`[A-Za-z0-9+/]{0,60}`).Draw(t, "outcomes"), Tasks: drawList(t, "tasks"),
			StrayInFlight: drawCounts(t, "stray in flight"), StrayStarts: drawCounts(t, "stray starts"),
		})
	}
	for range rapid.IntRange(0, 4).Draw(t, "sightings") {
		r.Uncoloured = append(r.Uncoloured, sdk.Sighting{Service: drawText(t, "seen"), Address: drawText(t, "address")})
	}
	r.Shared = drawList(t, "shared")
	if rapid.Bool().Draw(t, "sections") {
		r.Sections = map[string][]json.RawMessage{"cache": {[]byte(`{"hits":1}`), []byte(`"缓存"`)}}
	}
	if rapid.Bool().Draw(t, "messages") {
		r.Messages = sdk.Messages{Epoch: rapid.Int64Range(1, 1<<40).Draw(t, "epoch"), Revision: rapid.Int64Range(1, 1<<40).Draw(t, "history")}
		r.Messages.AcceptsCompaction = rapid.Bool().Draw(t, "compaction")
		for i := range rapid.IntRange(0, 60).Draw(t, "consumers") {
			r.Messages.Consumers = append(r.Messages.Consumers, sdk.Consumer{Group: fmt.Sprintf("group-%02d", i), Topics: []string{"t" + drawText(t, "topic")}})
		}
	}
	for i := range rapid.IntRange(0, 3).Draw(t, "lines") {
		l := sdk.LineReport{Line: fmt.Sprint("line-", i), Revision: rapid.Int64().Draw(t, "line's revision"), Problem: drawText(t, "problem")}
		for range rapid.IntRange(0, 5).Draw(t, "sets") {
			l.Open = append(l.Open, sdk.Units{Set: drawText(t, "set"), Count: rapid.Int64().Draw(t, "units"), Closed: rapid.Bool().Draw(t, "closed")})
		}
		r.Lines = append(r.Lines, l)
	}
	return r
}

const nacosLimit = 1024

// metadataLength counts the length like the server.
func metadataLength(m map[string]string) (n int) {
	for k, v := range m {
		n += len(utf16.Encode([]rune(k))) + len(utf16.Encode([]rune(v)))
	}
	return n
}

func TestReportRoundTrip(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		want := drawReport(t)
		parts, err := encodeParts(&want)
		if err != nil {
			t.Skip(err.Error()) // exceeds the limit of Nacos
		}
		for i, p := range parts {
			if n := metadataLength(p); n > nacosLimit {
				t.Errorf("part %d has %d units, want at most %d", i, n, nacosLimit)
			}
		}
		rand.Shuffle(len(parts), func(i, j int) { parts[i], parts[j] = parts[j], parts[i] })
		got, err := decodeParts(parts)
		if err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("got  %+v\nwant %+v", got, want)
		}
	})
}

// bigReport returns a report of the maximum size: 32 channels, all with long blind lists.
func bigReport(seq int64) sdk.Report {
	r := sdk.Report{Identity: sdk.Identity{Service: "order", Color: sdk.Blue, Boot: "0123456789ab"}, Seq: seq, Origin: sdk.FromSource, Index: 9}
	for i := range 32 {
		c := sdk.ChannelReport{Channel: fmt.Sprint("channel-", i), Revision: 1 << 40, Converged: 1 << 40, Hash: "01234567"}
		for j := range maxListEntries {
			c.Blind = append(c.Blind, message.Text(fmt.Sprintf("com.example.payment.service-%d/green 世界 𝄞 %d", i, j)))
		}
		r.Channels = append(r.Channels, c)
	}
	for i := range 2 * maxObservations {
		r.Uncoloured = append(r.Uncoloured, sdk.Sighting{Service: fmt.Sprint("com.example.service-", i/4), Address: fmt.Sprintf("10.0.0.%d:20880", i)})
	}
	return r
}

func TestBigReport(t *testing.T) {
	want := bigReport(1)
	parts, err := encodeParts(&want)
	if err != nil {
		t.Fatal(err)
	}
	got, err := decodeParts(parts)
	want.Uncoloured = want.Uncoloured[:maxObservations]
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("decode = %v, %v", got, err)
	}
	small := sdk.Report{Identity: want.Identity, Seq: 2}
	after, err := encodeParts(&small)
	if err != nil || len(after) != 1 {
		t.Errorf("a small report after %d parts has %d, %v", len(parts), len(after), err)
	}
	if got, err := decodeParts(slices.Concat(parts, after)); err != nil || got.Seq != 2 {
		t.Errorf("both reports decode to %d, %v, want the newer", got.Seq, err)
	}
}

func TestLongListsAreCut(t *testing.T) {
	r := sdk.Report{Identity: sdk.Identity{Service: "order", Boot: "b"}}
	for i := range 40 {
		r.Problems = append(r.Problems, message.Text(fmt.Sprint(i, strings.Repeat("世", 200))))
		r.Caps = append(r.Caps, fmt.Sprint("part ", i))
	}
	parts, err := encodeParts(&r)
	if err != nil {
		t.Fatal(err)
	}
	got, err := decodeParts(parts)
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(got.Caps, r.Caps) { // a drain waits only for the kinds of work that are listed
		t.Errorf("got the parts %q, want all of them", got.Caps)
	}
	if n := len(got.Problems); n != maxListEntries || got.Problems[n-1] != textAndMore.New(25) {
		t.Errorf("%d problems, the last is %q, want %d and %q", n, got.Problems[n-1], maxListEntries, "and 25 more")
	}
	if p := got.Problems[0].String(); len(p) > maxTextBytes || !strings.Contains(p, "世…世") {
		t.Errorf("problem of %d bytes: %q", len(p), p)
	}
}

func TestShortListKeepsTheRemedyOfAnError(t *testing.T) {
	const remedy = "; check that the broker has enablePropertyFilter=true"
	whole, long := strings.Repeat("x", 300)+remedy, strings.Repeat("x", 3000)+remedy
	if got := truncateList([]string{whole, long}); got[0] != whole || len(got[1]) > maxEntryBytes || !strings.HasSuffix(got[1], remedy) {
		t.Errorf("got %q, want the first text whole, and the end of the second", got)
	}
}

func TestDecodeInconsistentParts(t *testing.T) {
	encoded := func(seq int64) []map[string]string {
		r := bigReport(seq)
		parts, err := encodeParts(&r)
		if err != nil {
			t.Fatal(err)
		}
		return parts
	}
	old, now := encoded(4), encoded(5)
	with := func(key, value string) []map[string]string {
		parts := make([]map[string]string, len(now))
		for i := range now {
			parts[i] = maps.Clone(now[i])
		}
		parts[0][key] = value
		return parts
	}
	tests := []struct {
		name  string
		parts []map[string]string
		ok    bool
	}{
		{"whole", now, true},
		{"whole, with an older part", append(slices.Clone(now), old[0]), true},
		{"older part first", append([]map[string]string{old[0]}, now...), true},
		{"doubled", append(slices.Clone(now), now...), true},
		{"a part missing", now[1:], false},
		{"newest incomplete, older whole", append(slices.Clone(old), now[0]), false},
		{"nothing", nil, false},
		{"other count", with(partCountKey, "2"), false},
		{"part beyond the count", with(partNumberKey, "999"), false},
		{"no part number", with(partNumberKey, ""), false},
		{"negative sequence", with(sequenceKey, "-1"), false},
		{"huge count", with(partCountKey, "1000000000"), false},
		{"other data", with(dataKey, "}"), false},
		{"not ours", []map[string]string{{"dubbo.metadata.revision": "1"}}, false},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			r, err := decodeParts(tt.parts)
			if (err == nil) != tt.ok {
				t.Errorf("decode = %v, want ok %v", err, tt.ok)
			}
			if tt.ok && r.Seq != 5 {
				t.Errorf("report %d, want 5", r.Seq)
			}
		})
	}
}

func TestReportsOfOtherProcessesAreRejected(t *testing.T) {
	r := bigReport(1)
	parts, err := encodeParts(&r)
	if err != nil {
		t.Fatal(err)
	}
	hosts := make([]model.Instance, len(parts))
	for i := range parts {
		hosts[i].Metadata = parts[i]
	}
	if got, err := decodeReports("order", hosts); len(got) != 1 || err != nil {
		t.Errorf("collect = %d reports, %v, want 1", len(got), err)
	}
	if got, err := decodeReports("payment", hosts); len(got) != 0 || err == nil {
		t.Errorf("collect for another service = %d reports, %v, want an error", len(got), err)
	}
	for i := range parts {
		hosts[i].Metadata = maps.Clone(parts[i])
		hosts[i].Metadata[bootIDKey] = "other"
	}
	if got, err := decodeReports("order", hosts); len(got) != 0 || err == nil {
		t.Errorf("collect with another boot id = %d reports, %v, want an error", len(got), err)
	}
}

func TestUnmarshalRejectsInvalidReports(t *testing.T) {
	for _, text := range []string{
		``, `{}`, `[]`, `{"v":1}`, `{"v":1,"s":"order"}`, `{"v":0,"s":"order","b":"x"}`, `{"v":1,"s":"order","b":"x","c":"red"}`,
		`{"v":1,"s":"order","b":"x","o":300}`, `{"v":1,"s":"order","b":"x"} x`,
	} {
		if r, err := unmarshal(text); err == nil {
			t.Errorf("unmarshal(%q) = %+v, want an error", text, r)
		}
	}
	r, err := unmarshal(`{"v":2,"s":"order","b":"x","q":3,"new":{"a":[1]}}`)
	if err != nil || r.Seq != 3 {
		t.Errorf("a later version = %+v, %v, want it read", r, err)
	}
}

func FuzzUnmarshal(f *testing.F) {
	r := bigReport(1)
	r.Channels = r.Channels[:1]
	r.Channels[0].Blind = r.Channels[0].Blind[:2]
	r.At = time.UnixMilli(1)
	text, err := marshal(&r)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(text)
	f.Add(`{"v":1,"s":"order","b":"x","ch":[{}]}`)
	f.Fuzz(func(t *testing.T, text string) {
		r, err := unmarshal(text)
		if err != nil {
			return
		}
		again, err := marshal(&r)
		if err != nil {
			t.Fatal(err)
		}
		same, err := unmarshal(again)
		if err != nil {
			t.Fatalf("%q: %v", again, err)
		}
		last, err := marshal(&same)
		if err != nil || last != again {
			t.Errorf("written again %q, %v, want %q", last, err, again)
		}
	})
}

func FuzzDecode(f *testing.F) {
	f.Add("1", "2", "3", `{"v":1,"s":"order","b":"x","q":3}`, "2", "2", "3", "")
	f.Fuzz(func(t *testing.T, p, n, s, d, p2, n2, s2, d2 string) {
		parts := []map[string]string{
			{partNumberKey: p, partCountKey: n, sequenceKey: s, dataKey: d}, {partNumberKey: p2, partCountKey: n2, sequenceKey: s2, dataKey: d2},
		}
		r, err := decodeParts(parts)
		if err == nil && r.Identity.Boot == "" {
			t.Errorf("decode(%v) = %+v without an error", parts, r)
		}
	})
}

func TestEncodeRejectsOversizedReports(t *testing.T) {
	long := sdk.Report{Identity: sdk.Identity{Service: "order", Boot: strings.Repeat("b", 600)}}
	if _, err := encodeParts(&long); err == nil {
		t.Error("a boot id of 600 characters is accepted")
	}
	many := bigReport(1)
	for i := range 400 {
		many.Channels = append(many.Channels, sdk.ChannelReport{Channel: strings.Repeat("c", 500) + fmt.Sprint(i)})
	}
	if _, err := encodeParts(&many); err == nil || errors.Is(err, errIncompleteParts) {
		t.Errorf("a report of 400 long channels: %v, want an error about its length", err)
	}
}

// The work of many jobs is shortened to the limit of a report. All work that is not quiet stays
// visible, and the sums stay correct.
func TestExcessWorkEntriesAreSummed(t *testing.T) {
	var list []sdk.Work
	for i := range 3 * maxWorkEntries {
		kind := []string{sdk.KindMQ, sdk.KindJob}[i%2]
		list = append(list, sdk.Work{Kind: kind, Name: fmt.Sprint("w", i), Drained: true, Starts: 2, Revision: int64(100 + i)})
	}
	list[2*maxWorkEntries].Running = 3
	list[2*maxWorkEntries+1].Drained = false
	got := fromWireWork(toWireWork(list))
	if len(got) != maxWorkEntries+2 {
		t.Fatalf("%d entries, want %d and one more for each kind", len(got), maxWorkEntries)
	}
	if got[0] != list[2*maxWorkEntries] || got[1] != list[2*maxWorkEntries+1] {
		t.Errorf("got %+v first, want what is not quiet", got[:2])
	}
	starts := int64(0)
	for _, w := range got {
		starts += w.Starts
	}
	if want := int64(2 * len(list)); starts != want {
		t.Errorf("%d starts, want %d", starts, want)
	}
	few := list[:3]
	if got := fromWireWork(toWireWork(few)); !reflect.DeepEqual(got, few) {
		t.Errorf("got %+v, want %+v", got, few)
	}
}
