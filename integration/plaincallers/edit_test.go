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

// recordField is a field of a record that a caller may follow.
type recordField struct {
	title string
	// setValue sets the field in the record of the first or of the second provider.
	setValue func(i *nacos.Instance, first bool)
	// describeFraction describes the fraction of the calls that the first provider gets.
	describeFraction func(part float64) string
}

// resetToEqualWeights sets a record so that both providers are equal. The weight of a method has
// priority over the other weights, so it is only set in its own test.
func resetToEqualWeights(i *nacos.Instance) {
	i.Weight, i.Enabled = 1, true
	i.Metadata["weight"] = "100"
	i.Metadata["timestamp"] = "1700000000000"
}

const methodWeightKey = "methods." + dubbotest.Method + ".weight"

// firstOrSecond returns a for the first provider and b for the second.
func firstOrSecond[T any](first bool, a, b T) T {
	if first {
		return a
	}
	return b
}

// recordFields lists the fields. The test changes one at a time and keeps all others equal.
func recordFields(now time.Time) []recordField {
	return []recordField{
		{"metadata `weight`", func(i *nacos.Instance, first bool) { i.Metadata["weight"] = firstOrSecond(first, "900", "100") }, describeNineToOneSplit},
		{"instance weight", func(i *nacos.Instance, first bool) { i.Weight = firstOrSecond(first, 900.0, 100) }, describeNineToOneSplit},
		{"`timestamp` in ms", func(i *nacos.Instance, first bool) {
			if first {
				i.Metadata["timestamp"] = strconv.FormatInt(now.UnixMilli(), 10)
			}
		}, describeWarmUp},
		{"`" + methodWeightKey + "`", func(i *nacos.Instance, first bool) { i.Metadata[methodWeightKey] = firstOrSecond(first, "900", "100") }, describeNineToOneSplit},
		{"`enabled=false`", func(i *nacos.Instance, first bool) { i.Enabled = !first }, describeDisabledProvider},
	}
}

// editProviderRecords edits all records of the providers, like an operator in the console, and
// waits until subscribers have received the change.
func (f *processGroup) editProviderRecords(t *testing.T, fd recordField, first, second *dubbotest.Node) {
	t.Helper()
	want := map[int]nacos.Instance{}
	for _, name := range f.recordNames {
		list, err := f.server.AdminList(t.Context(), registryGroup, name)
		if err != nil {
			t.Fatal(err)
		}
		for _, i := range list {
			if i.Port != first.Cfg.Port && i.Port != second.Cfg.Port {
				continue
			}
			i.Metadata = maps.Clone(i.Metadata)
			resetToEqualWeights(&i)
			fd.setValue(&i, i.Port == first.Cfg.Port)
			if err := f.server.AdminUpdate(t.Context(), registryGroup, name, i); err != nil {
				t.Fatal(err)
			}
			want[i.Port] = i
		}
	}
	f.awaitPushedInstances(t, fd.title, func(byPort map[int]javacaller.PushInstance) bool {
		for port, w := range want {
			got, ok := byPort[port]
			if ok != w.Enabled || ok && (got.Weight != w.Weight || !hasSameMetadata(got.Metadata, w.Metadata)) {
				return false
			}
		}
		return true
	})
}

// hasSameMetadata compares the metadata that this test writes.
func hasSameMetadata(got, want map[string]string) bool {
	for _, key := range []string{"weight", methodWeightKey, "timestamp"} {
		if got[key] != want[key] {
			return false
		}
	}
	return true
}
