package store

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// errNoList means that a list does not exist.
var errNoList = message.DeclareError("rules.list-missing", "no such list")

// ErrListInUse means that rules still name a list.
var ErrListInUse = errors.New("the list is in use")

// List returns a list of ids.
func (s *Store) List(ctx context.Context, name string) (*condition.List, error) {
	text, err := s.Documents().Load(ctx, sdk.ListDataID(name))
	if err == nil && text == "" {
		err = errNoList
	}
	if err != nil {
		return nil, message.AboutList.NewError(name, err)
	}
	l, err := condition.ParseList(text)
	if err != nil {
		return nil, message.AboutList.NewError(name, err)
	}
	return l, nil
}

// PutList publishes the new content of a list under the next revision. Processes that use the list
// in their rules load it by themselves.
func (s *Store) PutList(ctx context.Context, l *condition.List) (condition.Header, error) {
	id := sdk.ListDataID(l.Name)
	old, err := s.Documents().Load(ctx, id)
	if err != nil {
		return l.Header, message.AboutList.NewError(l.Name, err)
	}
	ix, err := s.Index(ctx)
	if err != nil {
		return l.Header, err
	}
	next := *l
	next.Revision, next.By = ix.Lists[l.Name]+1, s.settings.Author
	if was, err := condition.ParseList(old); err == nil {
		next.Revision = max(next.Revision, was.Revision+1)
	}
	text, err := next.Document()
	if err != nil {
		return l.Header, message.AboutList.NewError(l.Name, err)
	}
	if err := s.Documents().Replace(ctx, id, text, old); err != nil {
		return l.Header, fmt.Errorf("list %s: failed to publish revision %d: %w", l.Name, next.Revision, err)
	}
	_, err = s.Documents().UpdateIndex(ctx, 0, func(ix *sdk.Index) (bool, error) {
		if ix.Lists == nil {
			ix.Lists = map[string]int64{}
		}
		newer := ix.Lists[l.Name] < next.Revision
		ix.Lists[l.Name] = max(ix.Lists[l.Name], next.Revision)
		return newer, nil
	})
	return next.Header, err
}

// DeleteList removes a list. It refuses with [ErrListInUse] if a channel or a lane uses it, but does not know of
// version sets. The backend needs a method Remove, as [Memory] has.
func (s *Store) DeleteList(ctx context.Context, name string) error {
	backend, canRemove := s.backend.(interface {
		Remove(ctx context.Context, dataID, old string) error
	})
	if !canRemove {
		return fmt.Errorf("list %s: the backend cannot delete documents: %w", name, errors.ErrUnsupported)
	}
	rules, err := s.Rules(ctx)
	if err != nil {
		return err
	}
	if users := usersOf(rules, name); len(users) > 0 {
		return fmt.Errorf("list %s: %w: remove it from %s first", name, ErrListInUse, strings.Join(users, ", "))
	}
	text, err := s.Documents().Load(ctx, sdk.ListDataID(name))
	if _, isListed := rules.Index().Lists[name]; err == nil && text == "" && !isListed {
		err = errNoList
	}
	if err != nil {
		return message.AboutList.NewError(name, err)
	}
	// The index comes first: a list that only the index has counts as lost.
	_, err = s.Documents().UpdateIndex(ctx, 0, func(ix *sdk.Index) (bool, error) {
		_, isListed := ix.Lists[name]
		delete(ix.Lists, name)
		return isListed, nil
	})
	if err != nil || text == "" {
		return err
	}
	return backend.Remove(ctx, sdk.ListDataID(name), text)
}

// usersOf returns the channels and the lanes that use a list. A channel that cannot be read may use it.
func usersOf(rules *sdk.Rules, name string) (users []string) {
	index := rules.Index()
	for _, channel := range slices.Sorted(maps.Keys(index.Channels)) {
		if ch := rules.Channel(channel); ch == nil || slices.Contains(ch.Lists(), name) {
			users = append(users, "channel "+channel)
		}
	}
	for _, lane := range slices.Sorted(maps.Keys(index.Lanes)) {
		if slices.Contains(sdk.ListsOf(index.Lanes[lane].When), name) {
			users = append(users, "lane "+lane)
		}
	}
	return users
}

// CheckLists returns an error if a list that the channel's rules name does not exist or has
// expired, or if a tenant is in two rings.
func (s *Store) CheckLists(ctx context.Context, ch *sdk.Channel) error {
	var errs []error
	lists := map[string]*condition.List{}
	for _, name := range ch.Lists() {
		l, err := s.List(ctx, name)
		lists[name] = l
		if err == nil && !l.Expires.IsZero() && !time.Now().Before(l.Expires) {
			err = textListExpired.NewError(name, l.Owner, message.Stamp(l.Expires))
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
				errs = append(errs, &sdk.FieldError{Field: fmt.Sprintf("rings[%d]", i), Err: textRingListTenant.NewError(sdk.ErrInvalidDocument, id, rings[before].Name)})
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
