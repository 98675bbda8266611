package nacoswire

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
)

// cacheMillis is the interval in which clients may query a service on their own.
const cacheMillis = 10_000

// Visibility is a list of enabled instances of a service, from a point in time on.
type Visibility struct {
	// Time is the time at which the list changed, by the machine's clock.
	Time time.Time
	// Service identifies the service.
	Service ServiceKey
	// Instances contains the enabled instances, as a query returns them.
	Instances []model.Instance
}

// namingStore contains the services. Under its lock it only marks connections; it never writes to
// them.
type namingStore struct {
	clock     *clock
	pushDelay time.Duration

	mu            sync.Mutex
	closed        bool
	timers        sync.WaitGroup
	services      map[ServiceKey]*service
	visibilityLog []Visibility
}

// service is the state of a service. It is never removed, so that its reference time survives
// restarts.
type service struct {
	key              ServiceKey
	publications     []*publication // in the order of the first publication
	overlays         map[string]*overlay
	subscribers      map[*conn]string // requested clusters
	allInstances     []model.Instance // with console edits applied
	enabledInstances []model.Instance // enabled instances
	lastRefTime      uint64           // in milliseconds; strictly increasing
	pushTimer        *time.Timer      // waits for the end of the push delay
}

// publication contains the instances that a connection has registered for a service.
type publication struct {
	owner     *conn
	instances []model.Instance
	isBatch   bool // registered as a batch
}

func newNamingStore(c *clock, delay time.Duration) *namingStore {
	return &namingStore{clock: c, pushDelay: delay, services: map[ServiceKey]*service{}}
}

func (s *namingStore) getOrCreateServiceLocked(k ServiceKey) *service {
	svc, ok := s.services[k]
	if !ok {
		svc = &service{key: k, overlays: map[string]*overlay{}, subscribers: map[*conn]string{}}
		svc.lastRefTime = s.nowMillis()
		s.services[k] = svc
	}
	return svc
}

func (s *namingStore) nowMillis() uint64 { return uint64(max(s.clock.now().UnixMilli(), 1)) }

// putPublication replaces the connection's publication for the service.
func (s *namingStore) putPublication(c *conn, k ServiceKey, instances []model.Instance, batch bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c.isClosed.Load() {
		return
	}
	svc := s.getOrCreateServiceLocked(k)
	p := &publication{owner: c, instances: instances, isBatch: batch}
	if i := slices.IndexFunc(svc.publications, func(p *publication) bool { return p.owner == c }); i < 0 {
		svc.publications = append(svc.publications, p)
	} else {
		svc.publications[i] = p
	}
	s.expireOverlaysLocked(svc)
	s.markOverlaysLocked(svc, p, true)
	s.refreshLocked(svc)
}

// removePublication removes the connection's publication for the service, regardless of the instance in the
// request.
func (s *namingStore) removePublication(c *conn, k ServiceKey) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if svc, ok := s.services[k]; ok {
		s.removePublicationLocked(c, svc)
	}
}

func (s *namingStore) removePublicationLocked(c *conn, svc *service) {
	i := slices.IndexFunc(svc.publications, func(p *publication) bool { return p.owner == c })
	if i < 0 {
		return
	}
	s.expireOverlaysLocked(svc)
	s.markOverlaysLocked(svc, svc.publications[i], false)
	svc.publications = slices.Delete(svc.publications, i, i+1)
	s.refreshLocked(svc)
}

// removeConn removes all publications and subscriptions of a closed connection.
func (s *namingStore) removeConn(c *conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, svc := range s.services {
		delete(svc.subscribers, c)
		s.removePublicationLocked(c, svc)
	}
}

// refreshLocked updates the lists of a service. If the list for subscribers has changed, it also
// updates the reference time and starts a push.
func (s *namingStore) refreshLocked(svc *service) {
	s.expireOverlaysLocked(svc)
	svc.allInstances = svc.effectiveInstances()
	visible := make([]model.Instance, 0, len(svc.allInstances))
	for _, in := range svc.allInstances {
		if in.Enable {
			visible = append(visible, in)
		}
	}
	if len(visible) == len(svc.enabledInstances) && (len(visible) == 0 || reflect.DeepEqual(visible, svc.enabledInstances)) {
		return
	}
	svc.enabledInstances = visible
	svc.lastRefTime = max(svc.lastRefTime+1, s.nowMillis())
	s.visibilityLog = appendBounded(s.visibilityLog, Visibility{Time: time.Now(), Service: svc.key, Instances: visible})
	s.schedulePushLocked(svc)
}

// schedulePushLocked marks the subscribers for a push. With a push delay it does so when the delay has
// passed since the first change that was not pushed.
func (s *namingStore) schedulePushLocked(svc *service) {
	if s.closed || svc.pushTimer != nil {
		return
	}
	if s.pushDelay <= 0 {
		svc.queuePushToSubscribers()
		return
	}
	s.timers.Add(1)
	svc.pushTimer = time.AfterFunc(s.pushDelay, func() {
		defer s.timers.Done()
		s.mu.Lock()
		defer s.mu.Unlock()
		svc.pushTimer = nil
		if !s.closed {
			svc.queuePushToSubscribers()
		}
	})
}

func (v *service) queuePushToSubscribers() {
	for c := range v.subscribers {
		c.queueServicePush(v.key)
	}
}

// subscribe adds a subscriber and returns the current state of the service.
func (s *namingStore) subscribe(c *conn, k ServiceKey, clusters string) model.Service {
	s.mu.Lock()
	defer s.mu.Unlock()
	svc := s.getOrCreateServiceLocked(k)
	if !c.isClosed.Load() {
		svc.subscribers[c] = clusters
	}
	return svc.subscriberView(clusters, false)
}

func (s *namingStore) unsubscribe(c *conn, k ServiceKey, clusters string) model.Service {
	s.mu.Lock()
	defer s.mu.Unlock()
	svc := s.getOrCreateServiceLocked(k)
	delete(svc.subscribers, c)
	return svc.subscriberView(clusters, false)
}

// query returns the enabled instances.
func (s *namingStore) query(k ServiceKey, clusters string, healthyOnly bool) model.Service {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.getOrCreateServiceLocked(k).subscriberView(clusters, healthyOnly)
}

// pushContent returns the content of a push to the connection. ok is false if the connection no longer
// watches the service.
func (s *namingStore) pushContent(c *conn, k ServiceKey) (info model.Service, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	svc := s.getOrCreateServiceLocked(k)
	clusters, ok := svc.subscribers[c]
	if !ok {
		return model.Service{}, false
	}
	return svc.subscriberView(clusters, false), true
}

// instances returns all instances with their current values, including disabled ones.
func (s *namingStore) instances(k ServiceKey) []model.Instance {
	s.mu.Lock()
	defer s.mu.Unlock()
	if svc, ok := s.services[k]; ok {
		return cloneInstances(svc.allInstances)
	}
	return nil
}

// serviceNames returns the services of a group that have an instance, sorted.
func (s *namingStore) serviceNames(namespace, group string) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	var names []string
	for k, svc := range s.services {
		if k.Namespace == namespaceOrDefault(namespace) && k.Group == groupOrDefault(group) && len(svc.allInstances) > 0 {
			names = append(names, k.Name)
		}
	}
	slices.Sort(names)
	return names
}

// search returns the matching services, sorted. group and name match as substrings. It omits
// services without instances.
func (s *namingStore) search(namespace, group, name string) (found []ServiceKey) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for k, svc := range s.services {
		if k.Namespace == namespaceOrDefault(namespace) && strings.Contains(k.Group, group) && strings.Contains(k.Name, name) && len(svc.allInstances) > 0 {
			found = append(found, k)
		}
	}
	slices.SortFunc(found, func(a, b ServiceKey) int { return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Name, b.Name)) })
	return found
}

func (s *namingStore) countSubscribers(k ServiceKey) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	if svc, ok := s.services[k]; ok {
		return len(svc.subscribers)
	}
	return 0
}

func (s *namingStore) visibilityHistory(k ServiceKey) []Visibility {
	s.mu.Lock()
	defer s.mu.Unlock()
	var found []Visibility
	for _, v := range s.visibilityLog {
		if v.Service == k {
			v.Instances = cloneInstances(v.Instances)
			found = append(found, v)
		}
	}
	return found
}

// addConnServices adds the published and subscribed services to the description of a connection.
func (s *namingStore) addConnServices(c *conn, d *Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for k, svc := range s.services {
		if _, ok := svc.subscribers[c]; ok {
			d.Subscribed = append(d.Subscribed, k)
		}
		if slices.ContainsFunc(svc.publications, func(p *publication) bool { return p.owner == c }) {
			d.Published = append(d.Published, k)
		}
	}
}

// close cancels the pending pushes.
func (s *namingStore) close() {
	s.mu.Lock()
	s.closed = true
	for _, svc := range s.services {
		if svc.pushTimer != nil && svc.pushTimer.Stop() {
			svc.pushTimer = nil
			s.timers.Done()
		}
	}
	s.mu.Unlock()
	s.timers.Wait()
}

func cloneInstances(in []model.Instance) []model.Instance {
	out := slices.Clone(in)
	for i := range out {
		out[i].Metadata = maps.Clone(out[i].Metadata)
	}
	return out
}
