package naming

import (
	"sync"
	"sync/atomic"

	"github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc"
	"github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc/rpc_request"
	"github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc/rpc_response"
	"github.com/nacos-group/nacos-sdk-go/v2/common/security"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/util"

	"github.com/bluegreen-go/bluegreen/internal/nacos/auth"
	"github.com/bluegreen-go/bluegreen/internal/nacos/private"
	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
	"github.com/bluegreen-go/bluegreen/internal/wait/iolock"
)

// sender is a [Proxy] that sends requests on the connection of a naming client, and returns each refusal as an error.
//
// Defect: nacos-sdk-go v2.3.6 reports most refused writes as false, and most refused reads as an empty list. It
// drops the code and the message. After a reconnect, it repeats registrations and subscriptions only once,
// even before its login, and ignores their results.
//
// Obsolete when: NamingGrpcProxy returns the code of a refusal, and repeats a refused redo.
type sender struct {
	*private.Naming
	session           *auth.Session
	registrationLocks serviceLocks
	subscriptionLocks serviceLocks
	connects          atomic.Int64 // number of the redo that is current
}

var (
	_ Proxy = (*sender)(nil)

	sendersMu sync.Mutex // held while senderOf changes the listeners of a connection
)

// senderOf returns the sender of a client, or nil if [private.NamingOf] returns nil. At the first call, the
// sender replaces the library's redo.
func senderOf(client any) *sender {
	parts := private.NamingOf(client)
	if parts == nil {
		return nil
	}
	sendersMu.Lock()
	defer sendersMu.Unlock()
	s := &sender{Naming: parts, session: auth.NewSession(parts.Connection.Context(), parts.Server, parts.Config, parts.Connection.IsRunning)}
	listeners := []rpc.IConnectionEventListener{s}
	for _, listener := range parts.Connection.Listeners() {
		if existing, ok := listener.(*sender); ok {
			return existing
		}
		if listener != rpc.IConnectionEventListener(parts.Redo) {
			listeners = append(listeners, listener)
		}
	}
	parts.Connection.SetListeners(listeners)
	return s
}

func sendNaming[T rpc_response.IResponse](s *sender, request rpc_request.IRequest) (T, error) {
	return Send[T](s.Connection, s.session, request, security.BuildNamingResourceByRequest(request), s.Config.TimeoutMs)
}

// serviceLocks lets the requests about one service take turns, so that a redo never overtakes a newer request.
type serviceLocks struct{ byName sync.Map }

func (l *serviceLocks) lock(service, group string) (unlock func()) {
	stored, _ := l.byName.LoadOrStore(util.GetGroupName(service, group), &iolock.Lock{})
	lock := stored.(*iolock.Lock)
	lock.Lock()
	return lock.Unlock
}

// sendRegistration registers a model.Instance or a slice of them. The caller holds the lock of the service.
func (s *sender) sendRegistration(service, group string, registered any) (err error) {
	switch in := registered.(type) {
	case model.Instance:
		_, err = sendNaming[rpc_response.IResponse](s, rpc_request.NewInstanceRequest(s.Config.NamespaceId, service, group, "registerInstance", in))
	case []model.Instance:
		_, err = sendNaming[rpc_response.IResponse](s, rpc_request.NewBatchInstanceRequest(s.Config.NamespaceId, service, group, "batchRegisterInstance", in))
	}
	return err
}

func (s *sender) RegisterInstance(service, group string, instance model.Instance) (bool, error) {
	defer s.registrationLocks.lock(service, group)()
	s.Redo.CacheInstanceForRedo(service, group, instance)
	err := s.sendRegistration(service, group, instance)
	return err == nil, err
}

func (s *sender) BatchRegisterInstance(service, group string, instances []model.Instance) (bool, error) {
	defer s.registrationLocks.lock(service, group)()
	s.Redo.CacheInstancesForRedo(service, group, instances)
	err := s.sendRegistration(service, group, instances)
	return err == nil, err
}

func (s *sender) DeregisterInstance(service, group string, instance model.Instance) (bool, error) {
	defer s.registrationLocks.lock(service, group)()
	s.Redo.RemoveInstanceForRedo(service, group, instance)
	_, err := sendNaming[rpc_response.IResponse](s, rpc_request.NewInstanceRequest(s.Config.NamespaceId, service, group, "deregisterInstance", instance))
	return err == nil, err
}

// GetServiceList ignores the selector, which the naming client of nacos-sdk-go always leaves empty.
func (s *sender) GetServiceList(page, pageSize uint32, group, namespace string, _ *model.ExpressionSelector) (model.ServiceList, error) {
	answer, err := sendNaming[*rpc_response.ServiceListResponse](s, rpc_request.NewServiceListRequest(namespace, "", group, int(page), int(pageSize), ""))
	if err != nil {
		return model.ServiceList{}, err
	}
	return model.ServiceList{Count: int64(answer.Count), Doms: answer.ServiceNames}, nil
}

func (s *sender) QueryInstancesOfService(service, group, clusters string, udpPort int, healthyOnly bool) (*model.Service, error) {
	request := rpc_request.NewServiceQueryRequest(s.Config.NamespaceId, service, group, clusters, healthyOnly, udpPort)
	answer, err := sendNaming[*rpc_response.QueryServiceResponse](s, request)
	if err != nil {
		return nil, err
	}
	return &answer.ServiceInfo, nil
}

// IsSubscribed reports whether the subscription is repeated after a reconnect. The library's method knows only the
// subscriptions that the library itself has sent.
func (s *sender) IsSubscribed(service, group, clusters string) bool {
	return s.Redo.IsSubscriberCached(util.GetServiceCacheKey(util.GetGroupName(service, group), clusters))
}

// Subscribe forgets a new subscription that the server refuses, so that the next call sends it again.
func (s *sender) Subscribe(service, group, clusters string) (model.Service, error) {
	defer s.subscriptionLocks.lock(service, group)()
	fullName := util.GetGroupName(service, group)
	isNew := !s.IsSubscribed(service, group, clusters)
	s.Redo.CacheSubscriberForRedo(fullName, clusters)
	list, err := s.sendSubscription(service, group, clusters)
	if isNew && refusal.ClassOf(err) != refusal.None {
		s.Redo.RemoveSubscriberForRedo(fullName, clusters)
	}
	return list, err
}

func (s *sender) sendSubscription(service, group, clusters string) (model.Service, error) {
	request := rpc_request.NewSubscribeServiceRequest(s.Config.NamespaceId, service, group, clusters, true)
	request.Headers["app"] = s.Config.AppName
	answer, err := sendNaming[*rpc_response.SubscribeServiceResponse](s, request)
	if err != nil {
		return model.Service{}, err
	}
	return answer.ServiceInfo, nil
}

// Unsubscribe ignores a refusal, whose only effect is pushes without a receiver.
func (s *sender) Unsubscribe(service, group, clusters string) error {
	defer s.subscriptionLocks.lock(service, group)()
	if !s.IsSubscribed(service, group, clusters) {
		return nil
	}
	s.Redo.RemoveSubscriberForRedo(util.GetGroupName(service, group), clusters)
	_, err := sendNaming[rpc_response.IResponse](s, rpc_request.NewSubscribeServiceRequest(s.Config.NamespaceId, service, group, clusters, false))
	if refusal.ClassOf(err) != refusal.None {
		return nil
	}
	return err
}
