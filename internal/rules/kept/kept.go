// Package kept holds the documents that a process keeps for the case that their source loses them.
// They survive a restart in the last-good file. While the source lacks one, the process puts a copy
// into its report, and control can publish it again: processes may not write rules themselves.
package kept

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
)

// Section is the name of the section of a report that has the copies.
const Section = "kept"

// Limits of the copies, in bytes.
const (
	maxCompressedBytes = 32 << 10  // of all copies in one report, compressed
	maxDocumentBytes   = 256 << 10 // of one document
)

// Copy is a document that the source has lost, or has only in an older revision.
type Copy struct {
	ID       string `json:"id"`
	Revision int64  `json:"r"`
	Packed   []byte `json:"z,omitempty"` // gzip; empty if the report has no room for it
}

// Text returns the document.
func (c Copy) Text() (string, error) {
	r, err := gzip.NewReader(bytes.NewReader(c.Packed))
	if err != nil {
		return "", fmt.Errorf("failed to decompress the copy of document %s: %w", c.ID, err)
	}
	text, err := io.ReadAll(io.LimitReader(r, maxDocumentBytes+1))
	if err == nil && len(text) > maxDocumentBytes {
		err = fmt.Errorf("the document is larger than %d bytes", maxDocumentBytes)
	}
	if err != nil {
		return "", fmt.Errorf("failed to decompress the copy of document %s: %w", c.ID, err)
	}
	return string(text), nil
}

// Documents has the kept documents of one process. Its methods may be called concurrently.
type Documents struct {
	// ReadLastGoodFile returns the adapters' documents in the last-good file, if it is of the present source.
	ReadLastGoodFile func() map[string]string
	// LastGoodPath is the name of the last-good file; "" if the process keeps nothing on disk.
	LastGoodPath string

	mu             sync.Mutex
	lastValidTexts map[string]string
	isDirty        bool
	lostDocuments  map[string]Copy
}

// Save sets the last good text of an adapter's document, for the last-good file.
func (d *Documents) Save(id, text string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.lastValidTexts[id] == text {
		return
	}
	if d.lastValidTexts == nil {
		d.lastValidTexts = map[string]string{}
	}
	d.lastValidTexts[id], d.isDirty = text, true
}

// SavedTexts returns the last good texts of the adapters' documents, also those from before the start.
func (d *Documents) SavedTexts() map[string]string {
	all := map[string]string{}
	maps.Copy(all, d.ReadLastGoodFile())
	d.mu.Lock()
	defer d.mu.Unlock()
	maps.Copy(all, d.lastValidTexts)
	return all
}

// ClearDirty reports whether Save has changed a document since the last call.
func (d *Documents) ClearDirty() (hasChanged bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	hasChanged, d.isDirty = d.isDirty, false
	return hasChanged
}

// SetLost records whether the source lacks the revision of a document that the process follows.
func (d *Documents) SetLost(id string, isLost bool, revision int64, text string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !isLost {
		delete(d.lostDocuments, id)
		return
	}
	if was, isKnown := d.lostDocuments[id]; isKnown && was.Revision == revision {
		return
	}
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = io.WriteString(w, text) // a buffer does not fail
	_ = w.Close()
	if d.lostDocuments == nil {
		d.lostDocuments = map[string]Copy{}
	}
	d.lostDocuments[id] = Copy{id, revision, packed.Bytes()}
}

// LostCopies returns the copies for a report, sorted by ID. The largest ones have no text if there is no
// room for all.
func (d *Documents) LostCopies() []Copy {
	d.mu.Lock()
	copies := slices.Collect(maps.Values(d.lostDocuments))
	d.mu.Unlock()
	slices.SortFunc(copies, func(a, b Copy) int { return len(a.Packed) - len(b.Packed) })
	size := 0
	for i := range copies {
		if size += len(copies[i].Packed); size > maxCompressedBytes {
			copies[i].Packed = nil
		}
	}
	slices.SortFunc(copies, func(a, b Copy) int { return strings.Compare(a.ID, b.ID) })
	return copies
}
