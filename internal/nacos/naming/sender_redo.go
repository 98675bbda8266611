package naming

import (
	"slices"
	"strings"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
	"github.com/bluegreen-go/bluegreen/internal/wait/backoff"
)

var redoBackoff = backoff.Policy{First: time.Second, Max: 30 * time.Second, Jitter: true}

// OnDisConnect implements rpc.IConnectionEventListener.
func (*sender) OnDisConnect() {}

// OnConnected repeats all subscriptions and registrations on a new connection.
func (s *sender) OnConnected() {
	var requests []func() error
	for _, key := range s.Subscriptions().Keys() {
		requests = append(requests, func() error { return s.redoSubscription(key) })
	}
	for _, key := range s.Registrations().Keys() {
		requests = append(requests, func() error { return s.redoRegistration(key) })
	}
	s.redo(s.connects.Add(1), requests, redoBackoff.Start())
}

// redo sends the requests, and repeats the refused ones until the next connect. That includes missing
// rights, because a server that has just started may not have read its users and roles.
func (s *sender) redo(connect int64, requests []func() error, delays backoff.Sequence) {
	if s.connects.Load() != connect || s.Connection.Context().Err() != nil {
		return
	}
	refused := slices.DeleteFunc(requests, func(request func() error) bool {
		err := request()
		return refusal.ClassOf(err) == refusal.None || refusal.CauseOf(err) == refusal.Invalid
	})
	if len(refused) > 0 {
		delay := delays.Next()
		time.AfterFunc(delay, func() { s.redo(connect, refused, delays) })
	}
}

// redoSubscription takes a key of the form group@@service, or group@@service@@clusters.
func (s *sender) redoSubscription(key string) error {
	group, rest, _ := strings.Cut(key, constant.SERVICE_INFO_SPLITER)
	service, clusters, _ := strings.Cut(rest, constant.SERVICE_INFO_SPLITER)
	unlock := s.subscriptionLocks.lock(service, group)
	if !s.IsSubscribed(service, group, clusters) {
		unlock()
		return nil
	}
	list, err := s.sendSubscription(service, group, clusters)
	unlock() // before the callbacks, which may subscribe
	if err == nil {
		s.Lists.ProcessService(&list)
	}
	return err
}

// redoRegistration sends the newest registration for a key of the form group@@service.
func (s *sender) redoRegistration(key string) error {
	group, service, _ := strings.Cut(key, constant.SERVICE_INFO_SPLITER)
	defer s.registrationLocks.lock(service, group)()
	registered, exists := s.Registrations().Get(key)
	if !exists {
		return nil
	}
	return s.sendRegistration(service, group, registered)
}
