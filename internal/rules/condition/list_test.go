package condition

import (
	"errors"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

func TestList(t *testing.T) {
	l, err := NewList(Header{Name: "friends", Revision: 3, Owner: "ann"}, "7\n 8 # a comment\n\n#9\r\n7\n70\nx y\n")
	if err != nil {
		t.Fatal(err)
	}
	check := func(l *List) {
		t.Helper()
		if l.IDs != 4 || l.Owner != "ann" || l.Revision != 3 {
			t.Errorf("header %+v", l.Header)
		}
		for id, want := range map[string]bool{"7": true, "8": true, "70": true, "x y": true, "": false, "9": false, "0": false, "7\n8": false, "\n": false, "x": false, " y": false} {
			if l.Has(id) != want {
				t.Errorf("Has(%q) = %v", id, !want)
			}
		}
	}
	check(l)
	doc, err := l.Document()
	if err != nil {
		t.Fatal(err)
	}
	again, err := ParseList(doc)
	if err != nil {
		t.Fatal(err)
	}
	check(again)
	var ids []string
	again.Each(func(id string) bool { ids = append(ids, id); return len(ids) < 3 })
	if strings.Join(ids, ",") != "7,8,70" {
		t.Errorf("Each: %q", ids)
	}
}

// TestMillionIDs: a large list is exact and small, and lookups do not allocate.
func TestMillionIDs(t *testing.T) {
	tier.Slow(t)
	const million = 1_000_000
	var b strings.Builder
	for i := range million {
		b.WriteString(strconv.Itoa(1_000_000_000 + 7*i))
		b.WriteByte('\n')
	}
	made, err := NewList(Header{Name: "many", Revision: 1}, b.String())
	if err != nil {
		t.Fatal(err)
	}
	doc, err := made.Document()
	if err != nil {
		t.Fatal(err)
	}
	before := heapBytes()
	l, err := ParseList(doc)
	if err != nil {
		t.Fatal(err)
	}
	grown := heapBytes() - before
	t.Logf("a document of %.1f MB, %.1f MB in memory", float64(len(doc))/1e6, float64(grown)/1e6)
	if grown > 30e6 || l.IDs != million {
		t.Errorf("%d ids take %d bytes, want at most 30 MB", l.IDs, grown)
	}
	for i := range 70_000 {
		if id := strconv.Itoa(1_000_000_000 + i); l.Has(id) != (i%7 == 0) {
			t.Fatalf("Has(%s) = %v", id, l.Has(id))
		}
	}
	if n := testing.AllocsPerRun(100, func() { l.Has("1000000007") }); n != 0 {
		t.Errorf("%.0f allocations, want 0", n)
	}
	runtime.KeepAlive(made)
}

func heapBytes() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

func TestInvalidListsAreRejected(t *testing.T) {
	if _, err := NewList(Header{Name: "A"}, ""); !errors.Is(err, errList) {
		t.Errorf("bad name: %v", err)
	}
	if _, err := NewList(Header{Name: "a"}, "x\n"+strings.Repeat("y", 300)); err == nil || !strings.Contains(err.Error(), "line 2") {
		t.Errorf("long id: %v", err)
	}
	if _, err := NewList(Header{Name: "a"}, "# all\nann # the boss\nuser#1"); err == nil || !strings.Contains(err.Error(), "line 3: an id must not contain #") {
		t.Errorf("id with a #: %v", err)
	}
	var b strings.Builder
	for i := range MaxIDs + 1 {
		b.WriteString(strconv.Itoa(i) + "\n")
	}
	if _, err := NewList(Header{Name: "a"}, b.String()); !errors.Is(err, errTooLarge) || !strings.Contains(err.Error(), "line 2000001") {
		t.Errorf("too many ids: %v", err)
	}
	for _, doc := range []string{"", "x", "apiVersion: bluegreen/v1\n---\n", "apiVersion: v9\nlist: a\nrevision: 1\n---\nH4sIAAAAAAAA/wMAAAAAAAAAAAA=", strings.Repeat("x", MaxDocument+1), "{[a]: 1, <<: 1}\n---\n"} {
		if l, err := ParseList(doc); err == nil {
			t.Errorf("%.40q: %+v", doc, l.Header)
		}
	}
}

// FuzzParseList: a parsed list can be written and parsed again.
func FuzzParseList(f *testing.F) {
	l, err := NewList(Header{Name: "a", Revision: 1}, "x\ny")
	if err != nil {
		f.Fatal(err)
	}
	doc, err := l.Document()
	if err != nil {
		f.Fatal(err)
	}
	f.Add(doc)
	f.Fuzz(func(t *testing.T, doc string) {
		l, err := ParseList(doc)
		if err != nil {
			return
		}
		l.Has("x")
		text, err := l.Document()
		if err != nil {
			t.Fatal(err)
		}
		if again, err := ParseList(text); err != nil || again.text != l.text {
			t.Fatalf("%q: %v", text, err)
		}
	})
}

func BenchmarkHas(b *testing.B) {
	var ids strings.Builder
	for i := range 1_000_000 {
		ids.WriteString(strconv.Itoa(1_000_000_000+7*i) + "\n")
	}
	l, err := NewList(Header{Name: "many"}, ids.String())
	if err != nil {
		b.Fatal(err)
	}
	asked := make([]string, 1<<16)
	for i := range asked {
		asked[i] = strconv.Itoa(1_000_000_000 + i*101%7_000_000)
	}
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		l.Has(asked[i&(1<<16-1)])
	}
}
