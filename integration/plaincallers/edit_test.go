package plaincallers_test

import (
	"maps"
	"strconv"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/javacaller"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
)

// field is a field of a record that a caller may follow.
type field struct {
	title string
	// set sets the field in the record of the first or of the second provider.
	set func(i *nacos.Instance, first bool)
	// judge describes the fraction of the calls that the first provider gets.
	judge func(part float64) string
}

// even sets a record so that both providers are equal. The weight of a method has priority over the
// other weights, so it is only set in its own test.
func even(i *nacos.Instance) {
	i.Weight, i.Enabled = 1, true
	i.Metadata["weight"] = "100"
	i.Metadata["timestamp"] = "1700000000000"
}

const methodWeight = "methods." + dubbotest.Method + ".weight"

// pick returns a for the first provider and b for the second.
func pick[T any](first bool, a, b T) T {
	if first {
		return a
	}
	return b
}

// fields lists the fields. The test changes one at a time and keeps all others equal.
func fields(now time.Time) []field {
	return []field{
		{"metadata `weight`", func(i *nacos.Instance, first bool) { i.Metadata["weight"] = pick(first, "900", "100") }, nineToOne},
		{"instance weight", func(i *nacos.Instance, first bool) { i.Weight = pick(first, 900.0, 100) }, nineToOne},
		{"`timestamp` in ms", func(i *nacos.Instance, first bool) {
			if first {
				i.Metadata["timestamp"] = strconv.FormatInt(now.UnixMilli(), 10)
			}
		}, warmingUp},
		{"`" + methodWeight + "`", func(i *nacos.Instance, first bool) { i.Metadata[methodWeight] = pick(first, "900", "100") }, nineToOne},
		{"`enabled=false`", func(i *nacos.Instance, first bool) { i.Enabled = !first }, leaving},
	}
}

// apply edits all records of the providers, like an operator in the console, and waits until
// subscribers have received the change.
func (f *processGroup) apply(t *testing.T, fd field, first, second *dubbotest.Node) {
	t.Helper()
	want := map[int]nacos.Instance{}
	for _, name := range f.names {
		list, err := f.server.AdminList(t.Context(), group, name)
		if err != nil {
			t.Fatal(err)
		}
		for _, i := range list {
			if i.Port != first.Cfg.Port && i.Port != second.Cfg.Port {
				continue
			}
			i.Metadata = maps.Clone(i.Metadata)
			even(&i)
			fd.set(&i, i.Port == first.Cfg.Port)
			if err := f.server.AdminUpdate(t.Context(), group, name, i); err != nil {
				t.Fatal(err)
			}
			want[i.Port] = i
		}
	}
	f.pushed(t, fd.title, func(byPort map[int]javacaller.PushInstance) bool {
		for port, w := range want {
			got, ok := byPort[port]
			if ok != w.Enabled || ok && (got.Weight != w.Weight || !same(got.Metadata, w.Metadata)) {
				return false
			}
		}
		return true
	})
}

// same compares the metadata that this test writes.
func same(got, want map[string]string) bool {
	for _, key := range []string{"weight", methodWeight, "timestamp"} {
		if got[key] != want[key] {
			return false
		}
	}
	return true
}
