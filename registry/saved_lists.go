package registry

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/system/atomicfile"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/internal/wait/wake"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Callers keep calling a process that restarts while Nacos is down. So that it can call its own providers, a
// process saves its instance lists next to the last-good file. Each list has a file of its own, because
// several processes and naming clients share the directory.
const (
	maxSavedListAge      = time.Hour       // since Nacos confirmed it; addresses get new owners
	savedListRenewal     = 5 * time.Minute // between two writes of an unchanged list
	minSavedListInterval = time.Second     // between two rounds of writes
)

// savedList is the content of one file.
type savedList struct {
	ConfirmedAt time.Time        `json:"confirmedAt"`
	Instances   []model.Instance `json:"instances"`
	// Colors has the colour to call until the process has rules, for each service in a release. Without
	// rules, calls would go to old and new code at random.
	Colors map[string]string `json:"colors,omitempty"`
}

// colorsWithoutRules returns [savedList.Colors]: the colour of the process inside its channel, and
// otherwise the one with the larger share.
func colorsWithoutRules(rules *sdk.Rules, id sdk.Identity, list []model.Instance) map[string]string {
	colors := map[string]string{}
	for _, in := range list {
		service := in.Metadata[KeyService]
		ch := rules.ActiveChannel(service)
		if ch == nil {
			continue
		}
		color := ch.Gray().Other()
		if ch.Has(id.Service) && id.Color != sdk.Neutral {
			color = id.Color
		} else if ch.Share.Of(color.Other()) > ch.Share.Of(color) {
			color = color.Other()
		}
		if in.Enable && in.Healthy && in.Metadata[KeyColor] == color.String() {
			colors[service] = color.String()
		}
	}
	return colors
}

// usableInstances returns the instances that a process with the rules may call.
func (l *savedList) usableInstances(rules *sdk.Rules) []model.Instance {
	return slices.DeleteFunc(cloneInstances(l.Instances), func(in model.Instance) bool {
		color, isInRelease := l.Colors[in.Metadata[KeyService]]
		return rules.Origin() == sdk.NotLoaded && isInRelease && in.Metadata[KeyColor] != color
	})
}

// listSaver is the state of the goroutine that saves the lists. The zero value saves nothing.
type listSaver struct {
	dir     string
	changed wake.Signal
	running sync.WaitGroup

	// Owned by the goroutine.
	written      map[string]writtenList // by path
	isUnwritable bool
}

// writtenList describes the last write of a file.
type writtenList struct {
	at     time.Time
	digest []string
	colors map[string]string
}

// startSavingLists saves the lists of all subscriptions until ctx ends.
func (n *Naming) startSavingLists(ctx context.Context) {
	path := n.client.Process().SavedDocuments.LastGoodPath
	if path == "" {
		return
	}
	s := &n.saver
	s.dir, s.changed, s.written = path+".instances", wake.NewSignal(), map[string]writtenList{}
	s.running.Go(func() {
		for {
			select {
			case <-ctx.Done():
				return
			case <-s.changed:
			case <-time.After(savedListRenewal):
			}
			for _, sub := range n.subs.all() {
				sub.deliverSavedList(n.client.Rules())
				n.saveList(sub)
			}
			pause.For(ctx, minSavedListInterval)
		}
	})
}

func (s *subscriptions) all() []*subscription {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Values(s.byParam))
}

// savedListPath returns the file of a list. Another registry or namespace has other files.
func (n *Naming) savedListPath(group, service string, clusters []string) string {
	location := cmp.Or(n.cfg.location, n.client.Links().Source.Location)
	key := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %q", location, newRecordKey(group, service).group, service, clusters))
	return filepath.Join(n.saver.dir, fmt.Sprintf("%x.json", key[:12]))
}

// saveList writes the list of a subscription if it is current, and its file is not.
func (n *Naming) saveList(sub *subscription) {
	sub.mu.Lock()
	list, digest := cloneInstances(sub.pushedInstances), sub.pushedDigest
	isComplete := sub.pushCount > 0 && len(list) == len(sub.deliveredInstances)
	sub.mu.Unlock()
	s, rules := &n.saver, n.client.Rules()
	if !isComplete || rules.Origin() == sdk.NotLoaded || !naming.IsConnected(n.INamingClient) {
		return
	}
	path := n.savedListPath(sub.param.GroupName, sub.param.ServiceName, sub.param.Clusters)
	last, next := s.written[path], writtenList{time.Now(), digest, colorsWithoutRules(rules, n.id, list)}
	if next.at.Sub(last.at) < savedListRenewal && slices.Equal(last.digest, digest) && maps.Equal(last.colors, next.colors) {
		return
	}
	content, err := json.Marshal(savedList{next.at, list, next.colors})
	if err == nil {
		err = atomicfile.Write(path, content)
	}
	if err == nil {
		s.written[path] = next
	} else if !s.isUnwritable {
		n.log.Warn("bluegreen: failed to save an instance list, which this process needs to restart while Nacos is unavailable; make its directory writable", "file", path, "error", err)
	}
	s.isUnwritable = err != nil
}

func (l *savedList) age() time.Duration { return time.Since(l.ConfirmedAt).Round(time.Second) }

// readSavedList returns an error for a file that is missing, damaged or too old.
func (n *Naming) readSavedList(group, service string, clusters []string) (*savedList, error) {
	if n.saver.dir == "" {
		return nil, fs.ErrNotExist
	}
	path, list := n.savedListPath(group, service, clusters), &savedList{}
	content, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(content, list); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if list.age().Abs() > maxSavedListAge {
		return nil, fmt.Errorf("the list is %v old, and the limit is %v", list.age(), maxSavedListAge)
	}
	return list, nil
}

// listForOutage returns the list to use while the registry is unreachable or refuses, or nil.
func (n *Naming) listForOutage(group, service string, clusters []string) *savedList {
	switch list, err := n.readSavedList(group, service, clusters); {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		n.log.Warn("bluegreen: cannot use the saved instance list; calls fail until the registry answers", "service", service, "error", err)
	case len(list.Instances) > 0:
		n.log.Warn("bluegreen: using the saved instance list until the registry answers", "service", service, "age", list.age())
		return list
	}
	return nil
}

// retainSavedInstances is for a process that starts after an outage, before its providers have registered again.
// The first list then lacks a colour or is empty, although saved instances accept connections. The subscriber
// retains those like one that has seen the outage.
func (n *Naming) retainSavedInstances(param *vo.SubscribeParam, sub *subscriber) {
	saved, err := n.readSavedList(param.GroupName, param.ServiceName, param.Clusters)
	if err != nil {
		return
	}
	sub.mu.Lock()
	listed := sub.pushedInstances
	sub.mu.Unlock()
	lost := saved.Instances
	if len(listed) > 0 {
		isOutsideRelease := func(in model.Instance) bool { return saved.Colors[in.Metadata[KeyService]] == "" }
		lost = slices.DeleteFunc(instancesOfLostColors(n.client.Rules(), lost, listed), isOutsideRelease)
	}
	if lost = reachableInstances(lost, n.cfg.isInstanceReachable); len(lost) == 0 {
		return
	}
	n.mu.Lock()
	n.lastUnavailableAt = time.Now()
	n.mu.Unlock()
	sub.mu.Lock()
	defer sub.mu.Unlock()
	if sub.deliveredInstances, sub.listedInstances = lost, lost; len(sub.pushedInstances) == 0 {
		sub.callback(cloneInstances(lost), nil)
	}
	sub.deliverOrDelay(sub.pushedInstances, nil)
}

// expireSavedList lets an empty list of the registry replace the saved one, after the usual delay.
func (s *subscriber) expireSavedList() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.saved != nil && s.pushCount == 0 {
		s.deliverOrDelay(nil, nil)
	}
}

// deliverSavedList delivers the saved list, unless the registry has sent one or the subscriber has it already.
func (s *subscriber) deliverSavedList(rules *sdk.Rules) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.saved == nil || s.pushCount > 0 {
		return
	}
	if list := s.saved.usableInstances(rules); len(list) > len(s.deliveredInstances) {
		s.deliveredInstances, s.listedInstances = list, list
		s.callback(cloneInstances(list), nil)
	}
}
