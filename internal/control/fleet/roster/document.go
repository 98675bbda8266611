package roster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Document is a stored roster.
type Document struct {
	APIVersion string `yaml:"apiVersion" json:"apiVersion"`
	Channel    string `yaml:"channel" json:"channel"`
	Revision   int64  `yaml:"revision" json:"revision"` // increases by 1 at each write
	Began      int64  `yaml:"began" json:"began"`       // revision of the channel at which the release began
	// Processes are grouped by service/colour. They include the processes of the channel and
	// those that may call it.
	Processes map[string][]Process `yaml:"processes" json:"processes"`
	Dead      []Death              `yaml:"dead,omitempty" json:"dead,omitempty"`
	// Unkept is the number of processes that did not fit into the document. Further pages have them, unless an
	// earlier version has written it.
	Unkept int `yaml:"unkept,omitempty" json:"unkept,omitempty"`

	pageCount int // from which the roster was read; 0: one
}

// Process is one process of a [Document].
type Process struct {
	Boot  string    `yaml:"boot" json:"boot"`
	Host  string    `yaml:"host,omitempty" json:"host,omitempty"`
	PID   int       `yaml:"pid,omitempty" json:"pid,omitempty"`
	Start time.Time `yaml:"start,omitempty" json:"start,omitzero"`
	// Excused means that the process may disappear, because it was certified as drained.
	Excused bool `yaml:"excused,omitempty" json:"excused,omitempty"`
}

// Death records that a process which disappeared does not run any more. The statement comes from
// an operator, or from an option such as store.WithAlive.
type Death struct {
	Boot   string    `yaml:"boot" json:"boot"`
	By     string    `yaml:"by" json:"by"`
	At     time.Time `yaml:"at" json:"at"`
	Reason string    `yaml:"reason" json:"reason"`
}

func (p Process) equal(q Process) bool {
	start := p.Start.Equal(q.Start)
	p.Start, q.Start = time.Time{}, time.Time{}
	return start && p == q
}

// Validate returns all errors in the roster. [sdk.Read] calls it.
func (d *Document) Validate() error {
	var errs []error
	bad := func(field string, format message.Format, args ...any) {
		errs = append(errs, &sdk.FieldError{Field: field, Err: format.NewError(args...)})
	}
	if d.APIVersion != sdk.APIVersion {
		bad("apiVersion", textRosterVersion, d.APIVersion, sdk.APIVersion)
	}
	if d.Channel == "" {
		bad("channel", textRosterChannel)
	}
	if d.Revision < 1 || d.Began < 1 {
		bad("revision", textRosterRevision, d.Revision, d.Began)
	}
	for key, list := range d.Processes {
		if _, _, err := splitKey(key); err != nil {
			bad("processes", textRosterEntry, key, err)
		}
		for _, p := range list {
			if p.Boot == "" {
				bad("processes", textRosterBoot, key)
			}
		}
	}
	for i, death := range d.Dead {
		if death.Boot == "" || death.By == "" || death.Reason == "" {
			bad(fmt.Sprintf("dead[%d]", i), textRosterDead)
		}
	}
	return errors.Join(errs...)
}

// splitKey parses service/colour.
func splitKey(key string) (service string, color sdk.Color, err error) {
	i := strings.LastIndexByte(key, '/')
	if i < 1 {
		return "", 0, textRosterKey.NewError()
	}
	if key[i+1:] == sdk.Neutral.String() {
		return key[:i], sdk.Neutral, nil
	}
	color, err = sdk.ParseColor(key[i+1:])
	return key[:i], color, err
}

// Load returns the first page of the stored roster of the channel's release, or nil if there is none.
func (c *PageCache) Load(ctx context.Context, docs documents.Client, ch *sdk.Channel) (*Document, error) {
	if !ch.IsActive() {
		return nil, nil
	}
	text, err := docs.Load(ctx, catalog.Roster+ch.Name)
	if err != nil {
		return nil, textRosterUnread.NewError(ch.Name, err)
	}
	kept, err := c.parse(catalog.Roster+ch.Name, ch.Name, text)
	if err != nil || kept == nil || kept.Began > ch.Revision {
		return nil, err // the roster of a release that was never published
	}
	return kept, nil
}

func parse(channel, text string) (*Document, error) {
	if text == "" {
		return nil, nil
	}
	d := &Document{}
	if err := sdk.Read(text, d); err != nil {
		return nil, textInvalidRoster.NewError(channel, err)
	}
	if d.Channel != channel {
		return nil, textRosterName.NewError(channel, sdk.ErrWrongName, d.Channel)
	}
	return d, nil
}

// equal reports whether two rosters have the same content. It ignores their revisions.
func (d *Document) equal(e *Document) bool {
	sameList := func(a, b []Process) bool { return slices.EqualFunc(a, b, Process.equal) }
	sameDeath := func(a, b Death) bool {
		return a.Boot == b.Boot && a.By == b.By && a.Reason == b.Reason && a.At.Equal(b.At)
	}
	return d.APIVersion == e.APIVersion && d.Channel == e.Channel && d.Began == e.Began && d.Unkept == e.Unkept &&
		maps.EqualFunc(d.Processes, e.Processes, sameList) && slices.EqualFunc(d.Dead, e.Dead, sameDeath)
}
