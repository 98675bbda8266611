package line

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/rules/follow"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// NotesPrefix, the name of the line, "." and a number below 16 form the name of a document. In
// it, processes record the sets on which they have units, because units can outlive their
// process. Several documents reduce write conflicts between processes.
const (
	usageDocumentCount = 16
)

func usageDataID(name string, part uint32) string {
	return fmt.Sprintf("%s%s.%d", catalog.Units, name, part)
}

// Notes stores these documents. sdk/nacos.Nacos implements it. Its methods may be called
// concurrently.
type Notes interface {
	// Load returns a document; "" if it does not exist.
	Load(ctx context.Context, dataID string) (string, error)
	// Publish atomically replaces a document with the content old. If old is "", the document
	// must not exist yet. The error wraps [sdk.ErrConflict] if the current content is a different
	// one.
	Publish(ctx context.Context, dataID, content, old string) error
}

// usageDocument is the content of one of these documents.
type usageDocument struct {
	APIVersion string   `yaml:"apiVersion"`
	Line       string   `yaml:"line"`
	Holders    []Holder `yaml:"holders"`
}

// Holder is a process that has units of a line, or may have some.
type Holder struct {
	Boot    string    `yaml:"boot" json:"boot"`
	Service string    `yaml:"service" json:"service"`
	Host    string    `yaml:"host,omitempty" json:"host,omitempty"`
	PID     int       `yaml:"pid,omitempty" json:"pid,omitempty"`
	Since   time.Time `yaml:"since" json:"since"` // time of this entry
	// Units is the number of units by set at that time. Since then, the process may have begun
	// more units on the same sets, but on no other set.
	Units map[string]int64 `yaml:"units,flow" json:"units"`
	// Gone is the time when an operator first found that the process is gone; zero: it exists, or
	// it was not checked.
	Gone time.Time `yaml:"gone,omitempty" json:"gone,omitzero"`
}

// Validate implements the interface that [sdk.Read] needs.
func (h *usageDocument) Validate() error {
	if h.APIVersion != sdk.APIVersion {
		return &sdk.FieldError{Field: "apiVersion", Err: fmt.Errorf("%w %q", sdk.ErrUnknownVersion, h.APIVersion)}
	}
	return nil
}

func readUsageDocument(ctx context.Context, notes Notes, name string, part uint32) (h *usageDocument, text string, err error) {
	id := usageDataID(name, part)
	if text, err = notes.Load(ctx, id); err != nil {
		return nil, "", err
	}
	h = &usageDocument{APIVersion: sdk.APIVersion, Line: name}
	if text != "" {
		if err := sdk.Read(text, h); err != nil {
			return nil, "", fmt.Errorf("%s: %w", id, err)
		}
	}
	return h, text, nil
}

// Holders returns all processes that have recorded units of a line.
func Holders(ctx context.Context, notes Notes, name string) (all []Holder, err error) {
	var parts [usageDocumentCount]*usageDocument
	var errs [usageDocumentCount]error
	var wg sync.WaitGroup
	for i := range parts {
		wg.Go(func() { parts[i], _, errs[i] = readUsageDocument(ctx, notes, name, uint32(i)) })
	}
	wg.Wait()
	for i, h := range parts {
		if errs[i] != nil {
			return nil, errs[i]
		}
		all = append(all, h.Holders...)
	}
	return all, nil
}

// EditHolder changes the entry of a process. edit receives the current entry, or nil if there is
// none, and returns the new one, or nil to delete it. After a conflict with another writer,
// EditHolder tries again, so edit may be called several times.
func EditHolder(ctx context.Context, notes Notes, name, boot string, edit func(*Holder) *Holder) error {
	part := crc32.ChecksumIEEE([]byte(boot)) % usageDocumentCount
	publish := notes.Publish
	if n, ok := notes.(interface {
		Swap(ctx context.Context, dataID, content, old string) error
	}); ok {
		publish = n.Swap // the same without the additional reads
	}
	for i := 1; ; i++ {
		h, old, err := readUsageDocument(ctx, notes, name, part)
		if err != nil {
			return err
		}
		if !h.updateEntry(boot, edit) {
			return nil
		}
		text, err := sdk.Render(h)
		if err != nil || text == old {
			return err
		}
		err = publish(ctx, usageDataID(name, part), text, old)
		if err == nil || !errors.Is(err, sdk.ErrConflict) || !pause.For(ctx, sdk.RandomDelay(time.Duration(min(i, 20))*10*time.Millisecond)) {
			return err
		}
	}
}

// updateEntry changes the entry of a process. It returns false if there was none and edit has added
// none.
func (h *usageDocument) updateEntry(boot string, edit func(*Holder) *Holder) bool {
	at := slices.IndexFunc(h.Holders, func(o Holder) bool { return o.Boot == boot })
	if at < 0 {
		next := edit(nil)
		if next != nil {
			h.Holders = append(h.Holders, *next)
		}
		return next != nil
	}
	if next := edit(new(h.Holders[at])); next != nil {
		h.Holders[at] = *next
	} else {
		h.Holders = slices.Delete(h.Holders, at, at+1)
	}
	return true
}

// usageRecorder manages the entry of this process. Only the holder of writeLock writes.
type usageRecorder struct {
	store     Notes // nil: no place to write
	writeLock chan struct{}
	ownEntry  Holder

	// Guarded by the follower's mu.
	usableSets     map[string]bool // sets on which units may begin: they are recorded, or the write failed
	storedSets     map[string]bool // sets in the stored entry
	resumedBootIDs []string        // boot IDs of processes with resumed units; not written yet
	err            error           // error of the last write
}

// isOutdated reports whether the stored entry is outdated.
func (b *usageRecorder) isOutdated() bool {
	return len(b.resumedBootIDs) > 0 || !maps.Equal(b.usableSets, b.storedSets)
}

func newUsageRecorder(client *sdk.Client, notes Notes) usageRecorder {
	id := client.Identity()
	return usageRecorder{store: notes, writeLock: make(chan struct{}, 1), ownEntry: Holder{Boot: id.Boot, Service: id.Service, Host: id.Host, PID: id.PID}, usableSets: map[string]bool{}, storedSets: map[string]bool{}}
}

// recordTimeout is how long a unit waits until its set is recorded. After that, the unit begins
// anyway.
const recordTimeout = 3 * time.Second

// recordSets records the sets before units begin on them. This takes one write per set in the life of a
// process. A failed write is repeated later.
func (f *Follower) recordSets(ctx context.Context, sets ...string) {
	if f.isRecorded(sets) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, recordTimeout)
	defer cancel()
	select {
	case f.usage.writeLock <- struct{}{}:
		defer func() { <-f.usage.writeLock }()
	case <-ctx.Done():
		f.mu.Lock()
		defer f.mu.Unlock()
		for _, s := range sets {
			f.usage.usableSets[s] = true
		}
		return
	}
	if !f.isRecorded(sets) { // the previous holder of writeLock may have recorded them
		f.updateUsage(ctx, sets...)
	}
}

func (f *Follower) isRecorded(sets []string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return !slices.ContainsFunc(sets, func(s string) bool { return !f.usage.usableSets[s] })
}

// flushUsage writes pending changes and removes closed sets without units from the entry. When the
// process ends, it removes all sets without units.
func (f *Follower) flushUsage(ctx context.Context, end bool) {
	select {
	case f.usage.writeLock <- struct{}{}:
		defer func() { <-f.usage.writeLock }()
	case <-ctx.Done():
		return
	}
	f.mu.Lock()
	l := f.Line()
	for name := range f.usage.usableSets {
		s := l.Set(name)
		if f.runningUnits[name] == 0 && (end || s == nil || s.Closed > 0) {
			delete(f.usage.usableSets, name)
		}
	}
	due := f.usage.isOutdated() || end && len(f.usage.usableSets) > 0 // the last entry must have exact numbers
	f.mu.Unlock()
	if due {
		f.updateUsage(ctx)
	}
}

// updateUsage updates the entry of this process and adds the sets in more. The caller must hold writeLock.
func (f *Follower) updateUsage(ctx context.Context, more ...string) {
	f.mu.Lock()
	me, heir := f.usage.ownEntry, f.usage.resumedBootIDs
	me.Since, me.Units = time.Now().UTC().Truncate(time.Second), map[string]int64{}
	for _, name := range slices.AppendSeq(more, maps.Keys(f.usage.usableSets)) {
		me.Units[name] = f.runningUnits[name]
	}
	f.mu.Unlock()
	err := f.publishUsage(ctx, &me, heir)
	f.mu.Lock()
	defer f.mu.Unlock()
	if err != nil && f.usage.err == nil {
		f.client.Logger().Warn("bluegreen: failed to record which version sets this process uses; if it crashes, its running units of work will be untracked", "line", f.name, "error", err)
	}
	if f.usage.err = err; err == nil {
		f.usage.resumedBootIDs, f.usage.storedSets = f.usage.resumedBootIDs[len(heir):], map[string]bool{}
	}
	for name := range me.Units {
		f.usage.usableSets[name] = true
		if err == nil {
			f.usage.storedSets[name] = true
		}
	}
	f.client.Recheck()
}

// publishUsage writes the entry of this process. It then deletes the entries of the processes from
// which units were resumed.
func (f *Follower) publishUsage(ctx context.Context, me *Holder, heir []string) error {
	if f.usage.store == nil {
		return errNoUsageStore
	}
	err := EditHolder(ctx, f.usage.store, f.name, me.Boot, func(*Holder) *Holder {
		if len(me.Units) == 0 {
			return nil
		}
		return me
	})
	for _, boot := range heir {
		if err == nil {
			err = EditHolder(ctx, f.usage.store, f.name, boot, func(*Holder) *Holder { return nil })
		}
	}
	return err
}

// usageSyncLoop calls flushUsage after a closed set may have become empty, and at least every 30 s. It
// waits for a random delay first, because many processes share a document.
func (f *Follower) usageSyncLoop(ctx context.Context) {
	for {
		pause.Until(ctx, f.setIdleSignal, follow.PollInterval)
		if !pause.For(ctx, sdk.RandomDelay(f.client.Rules().Settings().Jitter())) {
			return
		}
		if f.Line() != nil {
			f.flushUsage(ctx, false)
		}
	}
}

var errNoUsageStore = errors.New("cannot record version set usage: the rule source is read-only; set a writable store with WithNotes")
