package printer

import (
	"io"
	"strings"
	"testing"
	"testing/synctest"
)

func TestBlockedLogDoesNotCostTheResult(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var result strings.Builder
		reader, log := io.Pipe()
		defer func() { _ = reader.Close() }()
		p := New(&result, log, nil)
		p.StartQueue()
		p.Logf("progress\n")
		p.Printf("result\n")
		p.Flush(t.Context())
		if got := result.String(); !strings.HasPrefix(got, "result\nwarning: the output was blocked") {
			t.Errorf("got %q, want the result and a warning", got)
		}
	})
}

func TestQueueKeepsTheOrderOfBothStreams(t *testing.T) {
	var out strings.Builder
	p := New(&out, &out, nil)
	p.StartQueue()
	for range 100 {
		p.Logf("a")
		p.Printf("b")
	}
	if p.Flush(t.Context()); out.String() != strings.Repeat("ab", 100) {
		t.Errorf("got %q", out.String())
	}
}
