package store

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/condition"
)

// Gray is the part of a channel's document that decides the colour of a request: the key and the
// gray rules. Operators write it in a separate file, see [ParseGray].
type Gray struct {
	Key        string          `yaml:"key,omitempty" json:"key,omitempty"`
	Salt       string          `yaml:"salt,omitempty" json:"salt,omitempty"`
	Attributes []string        `yaml:"attributes,flow,omitempty" json:"attributes,omitempty"`
	Entry      []sdk.EntryRule `yaml:"entry,omitempty" json:"entry,omitempty"`
	Rings      []sdk.Ring      `yaml:"rings,omitempty" json:"rings,omitempty"`
}

// GrayOf returns the gray rules of a channel's document.
func GrayOf(ch *sdk.Channel) Gray {
	ch = ch.Clone()
	return Gray{ch.Key, ch.Salt, ch.Attributes, ch.Entry, ch.Rings}
}

// into replaces the gray rules of a document.
func (g Gray) into(ch *sdk.Channel) {
	ch.Key, ch.Salt, ch.Attributes, ch.Entry, ch.Rings = g.Key, g.Salt, g.Attributes, g.Entry, g.Rings
	ch.Requires = ch.Needs()
}

// Validate returns all errors in the rules. It also rejects rules that are valid but cannot be
// intended (see [sdk.Channel.Review]). Each error is an [sdk.FieldError].
func (g Gray) Validate() error {
	ch := &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "gray", Revision: 1, State: sdk.Active, Services: []string{"gray"},
		Share: sdk.Both(1), Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
	}
	g.into(ch)
	if err := ch.Validate(); err != nil {
		return err
	}
	return ch.Review(time.Now())
}

// ParseGray parses a file with gray rules, as strictly as a channel's document before a publish.
// Errors contain the line and the field.
func ParseGray(text string) (Gray, error) {
	var g Gray
	err := sdk.ReadStrict(text, &g)
	return g, err
}

// Gray returns the gray rules of a channel.
func (s *Store) Gray(ctx context.Context, channel string) (Gray, error) {
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return Gray{}, err
	}
	return GrayOf(doc.Channel), nil
}

// SetGray replaces the gray rules of a channel and waits until all processes follow. It does not
// change shares or stages, so a release in the channel continues. If g is invalid, the error
// wraps an [sdk.FieldError].
func (s *Store) SetGray(ctx context.Context, channel string, g Gray) (Doc, error) {
	if err := g.Validate(); err != nil {
		return Doc{}, err
	}
	r, err := s.beginOperation(ctx, channel)
	if err != nil {
		return Doc{}, err
	}
	next := nextRevision(r.doc.Channel)
	g.into(next)
	if reflect.DeepEqual(GrayOf(next), GrayOf(r.doc.Channel)) {
		return r.doc, r.awaitConverged(ctx)
	}
	if err := s.checkLists(ctx, next); err != nil {
		return r.doc, err
	}
	if err := r.publishKeepingFence(ctx, next, "gray rules"); err != nil {
		return r.doc, err
	}
	return r.doc, r.awaitConverged(ctx)
}

// checkLists returns an error if a list that the rules name does not exist or has expired, or if a
// tenant is in two rings.
func (s *Store) checkLists(ctx context.Context, ch *sdk.Channel) error {
	var errs []error
	lists := map[string]*condition.List{}
	for _, name := range ch.Lists() {
		l, err := s.List(ctx, name)
		lists[name] = l
		if err == nil && !l.Expires.IsZero() && !time.Now().Before(l.Expires) {
			err = fmt.Errorf("list %s of %s has expired at %s", name, l.Owner, l.Expires.Format(time.RFC3339))
		}
		errs = append(errs, err)
	}
	return errors.Join(append(errs, checkRingOverlap(ch.Rings, lists)...)...)
}

// checkRingOverlap returns an error for each ring with a tenant that is in an earlier ring already.
func checkRingOverlap(rings []sdk.Ring, lists map[string]*condition.List) (errs []error) {
	has := func(r sdk.Ring, id string) bool {
		return slices.Contains(r.In, id) || lists[r.List] != nil && lists[r.List].Has(id)
	}
	for i, r := range rings {
		check := func(id string) bool {
			before := slices.IndexFunc(rings[:i], func(b sdk.Ring) bool { return has(b, id) })
			if before >= 0 {
				errs = append(errs, &sdk.FieldError{Field: fmt.Sprintf("rings[%d]", i), Err: fmt.Errorf("%w: %q is in ring %s already: a tenant is in one ring", sdk.ErrInvalidDocument, id, rings[before].Name)})
			}
			return before < 0
		}
		if l := lists[r.List]; l != nil {
			l.Each(check)
		}
		for _, id := range r.In {
			if !check(id) {
				break
			}
		}
	}
	return errs
}

// ErrNoList means that a list does not exist.
var ErrNoList = errors.New("no such list")

// List returns a list of ids.
func (s *Store) List(ctx context.Context, name string) (*condition.List, error) {
	text, err := s.documents().Load(ctx, sdk.ListDataID(name))
	if err == nil && text == "" {
		err = ErrNoList
	}
	if err != nil {
		return nil, fmt.Errorf("list %s: %w", name, err)
	}
	l, err := condition.ParseList(text)
	if err != nil {
		return nil, fmt.Errorf("list %s: %w", name, err)
	}
	return l, nil
}

// PutList publishes the new content of a list under the next revision. Processes that use the list
// in their rules load it by themselves.
func (s *Store) PutList(ctx context.Context, l *condition.List) (condition.Header, error) {
	id := sdk.ListDataID(l.Name)
	old, err := s.documents().Load(ctx, id)
	if err != nil {
		return l.Header, fmt.Errorf("list %s: %w", l.Name, err)
	}
	ix, err := s.Index(ctx)
	if err != nil {
		return l.Header, err
	}
	next := *l
	next.Revision, next.By = ix.Lists[l.Name]+1, s.cfg.author
	if was, err := condition.ParseList(old); err == nil {
		next.Revision = max(next.Revision, was.Revision+1)
	}
	text, err := next.Document()
	if err != nil {
		return l.Header, fmt.Errorf("list %s: %w", l.Name, err)
	}
	if err := s.documents().Replace(ctx, id, text, old); err != nil {
		return l.Header, fmt.Errorf("list %s: revision %d not published: %w", l.Name, next.Revision, err)
	}
	_, err = s.documents().UpdateIndex(ctx, 0, func(ix *sdk.Index) (bool, error) {
		if ix.Lists == nil {
			ix.Lists = map[string]int64{}
		}
		newer := ix.Lists[l.Name] < next.Revision
		ix.Lists[l.Name] = max(ix.Lists[l.Name], next.Revision)
		return newer, nil
	})
	return next.Header, err
}

// lintRules finds rules that are valid but cannot be intended, and lists that do not exist.
func (s *Store) lintRules(ctx context.Context, where, text string) (findings []Finding) {
	ch, err := sdk.ReviewChannel(text, time.Now())
	if ch == nil {
		return nil // the document cannot be read; another finding reports this
	}
	for _, err := range []error{err, s.checkLists(ctx, ch)} {
		if err != nil {
			findings = append(findings, Finding{Problem, where, err.Error(), "bluegreen gray set " + ch.Name + " FILE"})
		}
	}
	return findings
}
