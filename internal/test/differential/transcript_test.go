package differential

import (
	"fmt"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

// transcript has the observations of one exchange. A handler that runs twice leaves each of its own twice.
type transcript struct {
	running atomic.Int32  // handlers
	arrived chan struct{} // gets a value when the handler waits for the client to leave

	mu    sync.Mutex
	notes map[string]string
}

func newTranscript() *transcript {
	return &transcript{arrived: make(chan struct{}, 1), notes: map[string]string{}}
}

func (tr *transcript) note(what string, values ...any) {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	tr.notes[what] += fmt.Sprintln(values...)
}

func (tr *transcript) awaitHandlers(t *testing.T) {
	t.Helper()
	eventually.True(t, "the handler has returned", func() bool { return tr.running.Load() == 0 })
}

func (tr *transcript) expectEqual(t *testing.T, want *transcript, name string) {
	t.Helper()
	all := maps.Clone(want.notes)
	maps.Copy(all, tr.notes)
	for _, what := range slices.Sorted(maps.Keys(all)) {
		if tr.notes[what] != want.notes[what] {
			t.Errorf("%s: %s:\n got %q\nwant %q", name, what, tr.notes[what], want.notes[what])
		}
	}
}

// withoutDecisions removes the headers that callers with the SDK add.
func withoutDecisions(h map[string][]string) map[string][]string {
	h = maps.Clone(h)
	maps.DeleteFunc(h, func(name string, values []string) bool {
		return strings.EqualFold(name, "bluegreen") || strings.EqualFold(name, "bluegreen-to") ||
			strings.EqualFold(name, "baggage") && strings.HasPrefix(values[0], "bluegreen=")
	})
	return h
}

func oneOf[T any](random *rand.Rand, values ...T) T { return values[random.IntN(len(values))] }

func content(size int) []byte {
	b := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(b)
	return b
}

func summarize(b []byte, err error) string {
	return fmt.Sprintf("%d bytes, sum %x, error %t", len(b), crc32.ChecksumIEEE(b), err != nil)
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
