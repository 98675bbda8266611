package session

import (
	"slices"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/wrappertest"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

func TestDryRunHasAllMethodsForTheStore(t *testing.T) {
	wrappertest.CheckMethods(t, &dryRunBackend{}, &nacos.Nacos{},
		"Remove", "Swap", "SelfTest", "CheckWritable", "CheckAbilities", // they would write
		"CheckAdminAPI", // only lint calls it
		"Watch", "Report", "Reporter", "Peers", "Location", "Close", "String", "GoString")
}

func TestDryRunListsStoredAndWrittenDocuments(t *testing.T) {
	stored := store.NewMemory()
	stored.Put("a", "1")
	stored.Put("b", "1")
	got, err := (&dryRunBackend{Backend: stored, docs: map[string]string{"b": "2", "c": "2"}}).List(t.Context())
	if want := []string{"a", "b", "c"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}
