package kept

import (
	"crypto/rand"
	"strings"
	"testing"
)

func TestLargeCopyKeepsOnlyItsRevision(t *testing.T) {
	var large strings.Builder
	for large.Len() < 4*maxCompressedBytes {
		large.WriteString(rand.Text())
	}
	var d Documents
	d.SetLost("a", true, 7, large.String())
	d.SetLost("b", true, 2, "small")
	copies := d.LostCopies()
	if _, err := copies[0].Text(); err == nil || copies[0].Revision != 7 {
		t.Errorf("the large copy has revision %d and error %v, want 7 and no text", copies[0].Revision, err)
	}
	if got, err := copies[1].Text(); got != "small" {
		t.Errorf("the small copy is %q, %v", got, err)
	}
}

func TestOversizedCopyIsRejected(t *testing.T) {
	var d Documents
	d.SetLost("a", true, 1, strings.Repeat("x", maxDocumentBytes+1))
	if text, err := d.LostCopies()[0].Text(); err == nil {
		t.Errorf("got %d bytes, want an error", len(text))
	}
}
