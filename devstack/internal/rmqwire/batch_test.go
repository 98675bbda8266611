package rmqwire

import (
	"encoding/binary"
	"testing"
)

func FuzzSplitBatch(f *testing.F) {
	f.Add(encodeBatch("a", "bb"))
	f.Add([]byte{0, 0, 0, 22})
	f.Fuzz(func(t *testing.T, raw []byte) {
		all, err := splitBatch(raw)
		if err != nil {
			return
		}
		n := 0
		for _, m := range all {
			n += batchHeaderSize + len(m.body)
		}
		if n > len(raw) {
			t.Errorf("%d bytes of bodies in %d", n, len(raw))
		}
	})
}

// encodeBatch returns a batch as clients encode it. Each message has its body as its tag.
func encodeBatch(bodies ...string) []byte {
	var all []byte
	e := binary.BigEndian
	for _, body := range bodies {
		props := propTags + propertyNameSeparator + body + propertySeparator
		all = e.AppendUint32(all, uint32(batchHeaderSize+len(body)+len(props)))
		all = append(all, make([]byte, 8)...)
		all = e.AppendUint32(all, 5)
		all = e.AppendUint32(all, uint32(len(body)))
		all = append(all, body...)
		all = e.AppendUint16(all, uint16(len(props)))
		all = append(all, props...)
	}
	return all
}

func TestSplitBatch(t *testing.T) {
	all, err := splitBatch(encodeBatch("a", "bb"))
	if err != nil || len(all) != 2 {
		t.Fatalf("got %d messages, %v", len(all), err)
	}
	for i, want := range []string{"a", "bb"} {
		if m := all[i]; string(m.body) != want || m.flag != 5 || m.properties.get(propTags) != want {
			t.Errorf("message %d: %q, flag %d, %v", i, m.body, m.flag, m.properties)
		}
	}
	whole := encodeBatch("a", "bb")
	for n := range whole {
		if all, err := splitBatch(whole[:n]); err == nil && len(all) != 1 {
			t.Errorf("%d of %d bytes are %d messages", n, len(whole), len(all))
		}
	}
}

func TestProperties(t *testing.T) {
	p := parseProperties("a\x01" + "1\x02" + "broken\x02" + "b\x01" + "2\x02" + "a\x01" + "3\x02")
	if got := p.encode(); got != "b\x01"+"2\x02"+"a\x01"+"3\x02" {
		t.Errorf("got %q", got)
	}
	q := p.withProperty("b", "9").withoutProperty("a")
	if p.get("b") != "2" || p.get("a") != "3" || q.get("b") != "9" || q.get("a") != "" {
		t.Errorf("%v became %v", p, q)
	}
}
