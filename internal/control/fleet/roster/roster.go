// Package roster stores the expected processes of a release in the backend. A controller that
// starts later then knows which processes have disappeared, ended in good order, or were declared
// dead.
package roster

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// saveInterval is the shortest interval between two writes of a roster during a wait. The
// next write includes all changes since the last one.
const saveInterval = 5 * time.Second

// Roster has the processes of a channel's release, and the state of its stored document. Users that
// share it access it inside [Roster.WithLock]; only [Roster.Save] and HasSaveFailed do not need that.
type Roster struct {
	*fleet.Roster
	StartRevision           int64       // revision of the channel at which the release began; 0: no release is known
	RegisteredInstanceCount int         // instances of the channel's services at the last read of the registry
	HasSaveFailed           atomic.Bool // lets users warn only once about a series of failures

	mu             sync.Mutex
	deathsByBootID map[string]Death // by boot id
	revision       int64            // of the stored roster
	pageCount      int              // of the stored roster
	lastSaved      *Document        // the roster that was stored or read last
	savedAt        time.Time        // when saved was stored
}

// New returns an empty roster.
func New() *Roster { return &Roster{Roster: fleet.NewRoster(), deathsByBootID: map[string]Death{}} }

// WithLock calls f under the roster's lock.
func (r *Roster) WithLock(f func(*Roster)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f(r)
}

// MergeStored merges the result of [Load].
func (r *Roster) MergeStored(d *Document) {
	r.merge(d, true)
	if d != nil && r.StartRevision == d.Began {
		r.lastSaved = d
	}
}

// Deaths returns the processes that were declared dead, sorted by boot id.
func (r *Roster) Deaths() []Death {
	return slices.SortedFunc(maps.Values(r.deathsByBootID), func(a, b Death) int { return cmp.Compare(a.Boot, b.Boot) })
}

// BeginRelease starts a release. Processes that do not report now are not expected.
func (r *Roster) BeginRelease(revision int64) {
	r.Reset()
	r.StartRevision, r.deathsByBootID, r.pageCount = revision, map[string]Death{}, 0
}

// merge adds the processes and deaths of a stored roster, which another controller may have
// written. newer means that the stored excuses are newer than those of known members.
func (r *Roster) merge(d *Document, newer bool) {
	if d == nil || d.Began < r.StartRevision {
		return
	}
	if d.Began > r.StartRevision { // another release than the one in memory
		r.Roster = fleet.NewRoster() // the next reports have the current processes
		r.BeginRelease(d.Began)
	}
	var expected []fleet.ExpectedProcess
	for _, key := range slices.Sorted(maps.Keys(d.Processes)) {
		service, color, _ := splitKey(key) // d is valid
		for _, p := range d.Processes[key] {
			id := sdk.Identity{Service: service, Color: color, Boot: p.Boot, Host: p.Host, PID: p.PID, Start: p.Start}
			expected = append(expected, fleet.ExpectedProcess{Identity: id, MayDisappear: p.Excused})
		}
	}
	r.Restore(expected, newer)
	for _, death := range d.Dead {
		if _, known := r.deathsByBootID[death.Boot]; !known {
			r.deathsByBootID[death.Boot] = death
		}
	}
	r.revision, r.pageCount = max(r.revision, d.Revision), max(r.pageCount, d.pageCount)
}

// toDocument returns the roster to store.
func (r *Roster) toDocument(channel string) *Document {
	d := &Document{APIVersion: sdk.APIVersion, Channel: channel, Revision: r.revision + 1, Began: r.StartRevision, Processes: map[string][]Process{}}
	for _, p := range r.Snapshot() {
		key := fleet.ServiceColorKey(p.Identity)
		d.Processes[key] = append(d.Processes[key], Process{
			Boot: p.Boot, Host: p.Host, PID: p.PID, Start: p.Start.UTC().Truncate(time.Second), Excused: p.MayDisappear,
		})
	}
	d.Dead = r.Deaths()
	d.sort()
	return d
}

// DeclareDead records a death. The first declaration for a process stays.
func (r *Roster) DeclareDead(boot, by, reason string) {
	if _, known := r.deathsByBootID[boot]; !known {
		r.deathsByBootID[boot] = Death{Boot: boot, By: by, At: time.Now().UTC().Truncate(time.Second), Reason: reason}
	}
}

// AllowDeclaredDeadToDisappear lets members disappear that were declared dead, or are in dead.
func (r *Roster) AllowDeclaredDeadToDisappear(dead map[string]bool) {
	r.AllowDeadToDisappear(func(boot string) bool {
		_, declared := r.deathsByBootID[boot]
		return declared || dead[boot]
	})
}

// UnexplainedAbsences returns the boot ids of members that have stopped reporting without a known reason.
func (r *Roster) UnexplainedAbsences(reports []sdk.Report) []string {
	return slices.DeleteFunc(r.DisappearedBootIDs(reports), func(boot string) bool {
		_, dead := r.deathsByBootID[boot]
		return dead
	})
}

// Save stores the roster if it has changed. Unless now is set, it does so at most once per
// saveInterval. It calls warn if it replaces a damaged document.
func (r *Roster) Save(ctx context.Context, docs documents.Client, ch *sdk.Channel, now bool, warn func(message.Message)) error {
	r.mu.Lock()
	if r.StartRevision == 0 || !now && time.Since(r.savedAt) < saveInterval {
		r.mu.Unlock()
		return nil
	}
	next := r.toDocument(ch.Name)
	if r.lastSaved != nil && next.equal(r.lastSaved) {
		r.mu.Unlock()
		return nil
	}
	count := next.neededPages(r.pageCount)
	r.pageCount = count
	r.mu.Unlock()
	var err error
	for i := count - 1; i >= 0 && err == nil; i-- {
		err = docs.Edit(ctx, documents.PageID(catalog.Roster+ch.Name, i), func(text string) (string, error) {
			stored, err := parse(ch.Name, text)
			if err != nil {
				warn(textRosterReplaced.New(err))
			}
			page, err := r.mergePage(ch, stored, i, count)
			if err != nil || stored != nil && stored.equal(page) {
				return text, err
			}
			return sdk.Render(page)
		})
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.savedAt = time.Now(); err == nil {
		r.lastSaved = next
	} else if !errors.Is(err, errOvertaken) {
		return textRosterUnwritten.NewError(ch.Name, err)
	}
	return nil
}

var errOvertaken = message.DeclareError("damage.roster-overtaken", "another operator has started a newer release")

// mergePage merges a stored page, which may be nil, and returns the page that replaces it.
func (r *Roster) mergePage(ch *sdk.Channel, stored *Document, i, count int) (*Document, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	unkept := 0
	switch {
	case stored == nil:
	case stored.Began > r.StartRevision && stored.Began <= ch.Revision:
		return nil, errOvertaken
	case stored.Began == r.StartRevision:
		r.merge(stored, false)
		unkept = stored.Unkept
	default:
		r.revision = max(r.revision, stored.Revision)
	}
	page := r.toDocument(ch.Name).page(i, count)
	page.Unkept = cmp.Or(page.Unkept, unkept) // another writer may have added pages
	return page, nil
}
