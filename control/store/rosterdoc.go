package store

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"gopkg.in/yaml.v3"

	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// RosterPrefix + channel is the name of the document with the roster of the channel's release.
const RosterPrefix = "bluegreen.roster."

// rosterSaveInterval is the shortest interval between two writes of a roster during a wait. The
// next write includes all changes since the last one.
const rosterSaveInterval = 5 * time.Second

// Roster lists the processes that have reported since the release of a channel began, except
// those that ended in good order. With it, a controller that starts later knows which processes
// disappeared before.
type Roster struct {
	APIVersion string `yaml:"apiVersion" json:"apiVersion"`
	Channel    string `yaml:"channel" json:"channel"`
	Revision   int64  `yaml:"revision" json:"revision"` // increases by 1 at each write
	Began      int64  `yaml:"began" json:"began"`       // revision of the channel at which the release began
	// Processes are grouped by service/colour. They include the processes of the channel and
	// those that may call it.
	Processes map[string][]Rostered `yaml:"processes" json:"processes"`
	Dead      []Death               `yaml:"dead,omitempty" json:"dead,omitempty"`
	// Unkept is the number of processes that did not fit into the document.
	Unkept int `yaml:"unkept,omitempty" json:"unkept,omitempty"`
}

// Rostered is one process of a [Roster].
type Rostered struct {
	Boot  string    `yaml:"boot" json:"boot"`
	Host  string    `yaml:"host,omitempty" json:"host,omitempty"`
	PID   int       `yaml:"pid,omitempty" json:"pid,omitempty"`
	Start time.Time `yaml:"start,omitempty" json:"start,omitzero"`
	// Excused means that the process may disappear, because it was certified as drained.
	Excused bool `yaml:"excused,omitempty" json:"excused,omitempty"`
}

// MarshalYAML writes a process on one line. It builds the node itself, because a roster may have
// thousands of processes and [yaml.Node.Encode] writes and parses the text of each.
func (p Rostered) MarshalYAML() (any, error) {
	n := &yaml.Node{Kind: yaml.MappingNode, Style: yaml.FlowStyle}
	add := func(field, tag, value string) {
		n.Content = append(n.Content,
			&yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: field},
			&yaml.Node{Kind: yaml.ScalarNode, Tag: tag, Value: value})
	}
	add("boot", "!!str", p.Boot)
	if p.Host != "" {
		add("host", "!!str", p.Host)
	}
	if p.PID != 0 {
		add("pid", "!!int", strconv.Itoa(p.PID))
	}
	if !p.Start.IsZero() {
		add("start", "!!timestamp", p.Start.Format(time.RFC3339Nano))
	}
	if p.Excused {
		add("excused", "!!bool", "true")
	}
	return n, nil
}

func (p Rostered) equal(q Rostered) bool {
	start := p.Start.Equal(q.Start)
	p.Start, q.Start = time.Time{}, time.Time{}
	return start && p == q
}

// Death records that a process which disappeared does not run any more. The statement comes from
// an operator, or from an option such as [WithAlive].
type Death struct {
	Boot   string    `yaml:"boot" json:"boot"`
	By     string    `yaml:"by" json:"by"`
	At     time.Time `yaml:"at" json:"at"`
	Reason string    `yaml:"reason" json:"reason"`
}

// Validate returns all errors in the roster. [sdk.ReadStrict] calls it.
func (d *Roster) Validate() error {
	var errs []error
	bad := func(field, format string, args ...any) {
		errs = append(errs, &sdk.FieldError{Field: field, Err: fmt.Errorf(format, args...)})
	}
	if d.APIVersion != sdk.APIVersion {
		bad("apiVersion", "%q: want %s", d.APIVersion, sdk.APIVersion)
	}
	if d.Channel == "" {
		bad("channel", "is missing: want the channel's name")
	}
	if d.Revision < 1 || d.Began < 1 {
		bad("revision", "%d, began %d: want positive numbers", d.Revision, d.Began)
	}
	for key, list := range d.Processes {
		if _, _, err := splitKey(key); err != nil {
			bad("processes", "%q: %v", key, err)
		}
		for _, p := range list {
			if p.Boot == "" {
				bad("processes", "%s: a process has no boot id", key)
			}
		}
	}
	for i, death := range d.Dead {
		if death.Boot == "" || death.By == "" || death.Reason == "" {
			bad(fmt.Sprintf("dead[%d]", i), "want boot, by and reason")
		}
	}
	return errors.Join(errs...)
}

// splitKey parses service/colour.
func splitKey(key string) (service string, color sdk.Color, err error) {
	i := strings.LastIndexByte(key, '/')
	if i < 1 {
		return "", 0, errors.New("want service/colour")
	}
	if key[i+1:] == sdk.Neutral.String() {
		return key[:i], sdk.Neutral, nil
	}
	color, err = sdk.ParseColor(key[i+1:])
	return key[:i], color, err
}

// Roster returns the stored roster of the channel's release. It returns nil if there is none or
// the release has ended.
func (s *Store) Roster(ctx context.Context, channel string) (*Roster, error) {
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return nil, err
	}
	return s.rosterOf(ctx, doc)
}

func (s *Store) rosterOf(ctx context.Context, doc Doc) (*Roster, error) {
	if !doc.IsActive() {
		return nil, nil
	}
	text, err := s.documents().Load(ctx, RosterPrefix+doc.Name)
	if err != nil {
		return nil, fmt.Errorf("roster of %s: %w", doc.Name, err)
	}
	kept, err := readRoster(doc.Name, text)
	if err != nil || kept == nil || kept.Began > doc.Revision {
		return nil, err // the roster of a release that was never published
	}
	return kept, nil
}

func readRoster(channel, text string) (*Roster, error) {
	if text == "" {
		return nil, nil
	}
	d := &Roster{}
	if err := sdk.ReadStrict(text, d); err != nil {
		return nil, fmt.Errorf("roster of %s: %w", channel, err)
	}
	if d.Channel != channel {
		return nil, fmt.Errorf("roster of %s: %w: %q", channel, sdk.ErrWrongName, d.Channel)
	}
	return d, nil
}

// roster has the processes of a channel's release, and the state of its stored document.
type roster struct {
	*fleet.Roster
	began   int64            // see [Roster]; 0: no release is known
	dead    map[string]Death // by boot id
	records int              // instances of the channel's services at the last read of the registry

	revision   int64     // of the stored roster
	saved      *Roster   // the roster that was stored or read last
	savedAt    time.Time // when saved was stored
	saveFailed bool      // the last attempt to store the roster failed
}

func newRoster() *roster { return &roster{Roster: fleet.NewRoster(), dead: map[string]Death{}} }

// beginRelease starts a release. Processes that do not report now are not expected.
func (r *roster) beginRelease(revision int64) {
	r.Begin()
	r.began, r.dead = revision, map[string]Death{}
}

// merge adds the processes and deaths of a stored roster, which another controller may have
// written. newer means that the stored excuses are newer than those of known members.
func (r *roster) merge(d *Roster, newer bool) {
	if d == nil || d.Began < r.began {
		return
	}
	if d.Began > r.began { // another release than the one in memory
		r.Roster = fleet.NewRoster() // the next reports have the current processes
		r.beginRelease(d.Began)
	}
	var expected []fleet.Expected
	for _, key := range sortedKeys(d.Processes) {
		service, color, _ := splitKey(key) // d is valid
		for _, p := range d.Processes[key] {
			id := sdk.Identity{Service: service, Color: color, Boot: p.Boot, Host: p.Host, PID: p.PID, Start: p.Start}
			expected = append(expected, fleet.Expected{Identity: id, Excused: p.Excused})
		}
	}
	r.Restore(expected, newer)
	for _, death := range d.Dead {
		if _, known := r.dead[death.Boot]; !known {
			r.dead[death.Boot] = death
		}
	}
	r.revision = max(r.revision, d.Revision)
}

// document returns the roster to store.
func (r *roster) document(channel string) *Roster {
	d := &Roster{APIVersion: sdk.APIVersion, Channel: channel, Revision: r.revision + 1, Began: r.began, Processes: map[string][]Rostered{}}
	for _, p := range r.Snapshot() {
		key := fleet.Key(p.Identity)
		d.Processes[key] = append(d.Processes[key], Rostered{
			Boot: p.Boot, Host: p.Host, PID: p.PID, Start: p.Start.UTC().Truncate(time.Second), Excused: p.Excused,
		})
	}
	for _, list := range d.Processes {
		slices.SortFunc(list, func(a, b Rostered) int { return cmp.Compare(a.Boot, b.Boot) })
	}
	for _, boot := range sortedKeys(r.dead) {
		d.Dead = append(d.Dead, r.dead[boot])
	}
	return d
}

// render returns the text of the roster. If the text is too long, render first removes processes
// outside the channel, because a certificate is about the channel's own ones.
func (d *Roster) render(own func(service string) bool, limit int) (string, error) {
	shortened := *d
	shortened.Processes = maps.Clone(d.Processes)
	d = &shortened
	for {
		var b bytes.Buffer
		enc := yaml.NewEncoder(&b)
		enc.SetIndent(2)
		if err := enc.Encode(d); err != nil {
			return "", err
		}
		if b.Len() <= limit || len(d.Processes) == 0 {
			return b.String(), nil
		}
		d.drop(own, b.Len()-limit)
	}
}

// drop removes at least one process, and about as many as the excess of bytes requires.
func (d *Roster) drop(own func(service string) bool, bytes int) {
	const line = 120 // approximate size of one process
	keys := sortedKeys(d.Processes)
	slices.SortStableFunc(keys, func(a, b string) int {
		rank := func(key string) int {
			if service, _, err := splitKey(key); err == nil && own(service) {
				return 1
			}
			return 0
		}
		return rank(a) - rank(b)
	})
	list := d.Processes[keys[0]]
	n := min(len(list), bytes/line+1)
	d.Unkept += n
	if d.Processes[keys[0]] = list[:len(list)-n]; n == len(list) {
		delete(d.Processes, keys[0])
	}
}

// equal reports whether two rosters have the same content. It ignores their revisions.
func (d *Roster) equal(e *Roster) bool {
	sameList := func(a, b []Rostered) bool { return slices.EqualFunc(a, b, Rostered.equal) }
	sameDeath := func(a, b Death) bool {
		return a.Boot == b.Boot && a.By == b.By && a.Reason == b.Reason && a.At.Equal(b.At)
	}
	return d.APIVersion == e.APIVersion && d.Channel == e.Channel && d.Began == e.Began && d.Unkept == e.Unkept &&
		maps.EqualFunc(d.Processes, e.Processes, sameList) && slices.EqualFunc(d.Dead, e.Dead, sameDeath)
}

// saveRoster stores the roster if it has changed. Unless now is set, it does so at most once per
// rosterSaveInterval. An error must stop only the start of a release and [Store.DeclareDead]; other
// operations call trySaveRoster.
func (r *operation) saveRoster(ctx context.Context, now bool) error {
	r.shared.mu.Lock()
	ro := r.roster
	if ro.began == 0 || !now && time.Since(ro.savedAt) < rosterSaveInterval {
		r.shared.mu.Unlock()
		return nil
	}
	next := ro.document(r.doc.Name)
	same := ro.saved != nil && next.equal(ro.saved)
	r.shared.mu.Unlock()
	if same {
		return nil
	}
	overtaken := false
	err := r.documents().Edit(ctx, RosterPrefix+r.doc.Name, func(text string) (string, error) {
		there, err := readRoster(r.doc.Name, text)
		if err != nil {
			r.emit(Warned{r.doc.Name, err.Error() + "; it is written anew"})
		}
		r.shared.mu.Lock()
		defer r.shared.mu.Unlock()
		if overtaken = there != nil && there.Began > ro.began && there.Began <= r.doc.Revision; overtaken {
			return text, nil // another operator has started a newer release
		}
		if there != nil && there.Began == ro.began {
			ro.merge(there, false)
		} else if there != nil {
			ro.revision = max(ro.revision, there.Revision)
		}
		next = ro.document(r.doc.Name)
		if there != nil && there.equal(next) {
			return text, nil
		}
		return next.render(r.doc.Has, sdk.MaxDocument)
	})
	r.shared.mu.Lock()
	defer r.shared.mu.Unlock()
	ro.savedAt = time.Now()
	if err != nil {
		return fmt.Errorf("roster of %s is not kept: %w", r.doc.Name, err)
	}
	if !overtaken {
		ro.saved = next
	}
	return nil
}

// trySaveRoster stores the roster like saveRoster, but emits an event instead of returning an
// error.
func (r *operation) trySaveRoster(ctx context.Context, now bool) {
	err := r.saveRoster(ctx, now)
	r.shared.mu.Lock()
	said := r.roster.saveFailed
	r.roster.saveFailed = err != nil
	r.shared.mu.Unlock()
	if err != nil && !said && ctx.Err() == nil {
		r.emit(Warned{r.doc.Name, err.Error()})
	}
}
