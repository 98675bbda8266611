package outcome

import (
	"bytes"
	"encoding/base64"
	"errors"
	"reflect"
	"testing"
	"time"
)

var (
	sampleHistory = History{
		CompleteUntil: time.UnixMilli(1_800_000_042_500), MaxReportInterval: 11 * time.Second, ReopenedSlot: [colorCount]Slot{blue: 360_000_000},
		Streams: []Stream{
			{Key{Call, blue, "扣款"}, []Interval{{360_000_000, 360_000_004, Counts{200, 3, Histogram{48, []int64{5, 0, 44}}}}, {360_000_008, 360_000_009, Counts{Ended: 1}}}},
			{Key{Attempt, green, "stock"}, []Interval{{360_000_007, 360_000_008, Counts{Ended: 2, Failed: 2}}}},
		},
	}
	// sampleText is format 1. Later versions must read it.
	sampleText = "AYTs88KxNPhVgNTUqwEAAAEG5omj5qy+AoDU1KsBC8gBAzADBQAsBAABBAIFc3RvY2sBh9TUqwEBAgI"
)

func TestFormat(t *testing.T) {
	if got := sampleHistory.Text(); got != sampleText {
		t.Errorf("got  %s\nwant %s", got, sampleText)
	}
	if got, err := Parse(sampleText); err != nil || !reflect.DeepEqual(got, sampleHistory) {
		t.Errorf("got %+v, %v\nwant %+v", got, err, sampleHistory)
	}
}

// Version 0.10.0 compares the later kinds only if all processes of a service send their scope. It takes a missing digit for 0.
func TestHistoryHasTheFlagsThatReleasedReadersNeed(t *testing.T) {
	var recorder Recorder
	now := time.Unix(1_800_000_000, 0)
	recorder.Sample(now, []Release{{Channel: "shop"}})
	got, err := base64.RawStdEncoding.DecodeString(recorder.Channel("shop").Text(now, time.Second))
	const later = byte(FullScope - WithDelivery)
	if want := []byte{124, later, 0, 0}; err != nil || !bytes.HasSuffix(got, want) {
		t.Errorf("got %v, %v; want the ending %v", got, err, want)
	}
}

func TestParseSkipsUnknownKindsAndCleansNames(t *testing.T) {
	one := []Interval{{8, 9, Counts{Ended: 1}}}
	h, err := Parse(History{Streams: []Stream{{Key{kindCount, blue, "later"}, one}, {Key{Call, blue, "a\x1b[2J\nb\xff"}, one}}}.Text())
	if err != nil || len(h.Streams) != 1 || h.Streams[0].Name != "a?[2J?b?" {
		t.Errorf("got %+v, %v", h, err)
	}
}

func TestParseRejectsMalformedInput(t *testing.T) {
	for name, text := range map[string]string{
		"nothing": "", "no base64": "!", "a later version": "Ag", "a cut text": sampleText[:len(sampleText)-4],
		"more failures than requests": History{Streams: []Stream{{Key{}, []Interval{{0, 1, Counts{Ended: 1, Failed: 2}}}}}}.Text(),
	} {
		if _, err := Parse(text); !errors.Is(err, errMalformed) {
			t.Errorf("%s: got %v, want %v", name, err, errMalformed)
		}
	}
}

func FuzzParse(f *testing.F) {
	data, _ := base64.RawStdEncoding.DecodeString(sampleText)
	f.Add(data)
	f.Fuzz(func(t *testing.T, data []byte) {
		h, err := Parse(base64.RawStdEncoding.EncodeToString(data))
		if err != nil {
			return
		}
		again, err := Parse(h.Text())
		if a, b := total(h, nil), total(again, nil); err != nil || a.Ended != b.Ended || a.Failed != b.Failed || a.Failed > a.Ended {
			t.Fatalf("%+v is read again as %+v, %v", h, again, err)
		}
	})
}
