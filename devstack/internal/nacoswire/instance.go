package nacoswire

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
)

// overlayLifetime is the time for which a console edit is kept after its instance is gone.
const overlayLifetime = 60 * time.Second

// Heartbeat values in milliseconds that Nacos reports for instances without their own values.
const (
	heartbeatInterval      = 5_000
	heartbeatTimeout       = 15_000
	heartbeatDeleteTimeout = 30_000
)

var (
	errNoService  = errors.New("service not found")
	errNoInstance = errors.New("instance not found")
)

// Overlay is an edit made in the console. A nil field keeps the current value. Later values of the
// owner for weight and enabled are ignored in any case.
type Overlay struct {
	Weight   *float64
	Enabled  *bool
	Metadata map[string]string
}

// overlay is a stored console edit. It overrides the owner's weight, enabled and individual
// metadata keys.
type overlay struct {
	weight         float64
	enabled        bool
	metadata       map[string]string
	deregisteredAt time.Time // time of the last deregistration of such an instance; zero: none, or it was registered again
}

func overlayKey(ip string, port uint64, cluster string) string {
	if cluster == "" {
		cluster = defaultCluster
	}
	return net.JoinHostPort(ip, strconv.FormatUint(port, 10)) + "#" + cluster
}

// markOverlaysLocked records that the instances of a publication were registered or deregistered.
// As in Nacos, this considers only instances that were registered individually: a batch neither
// ends an edit nor keeps it.
func (s *namingStore) markOverlaysLocked(svc *service, p *publication, present bool) {
	if p.isBatch {
		return
	}
	for _, in := range p.instances {
		o := svc.overlays[overlayKey(in.Ip, in.Port, in.ClusterName)]
		switch {
		case o == nil:
		case present:
			o.deregisteredAt = time.Time{}
		default:
			o.deregisteredAt = s.clock.now()
		}
	}
}

// expireOverlaysLocked removes the edits whose instances have been gone for longer than
// overlayLifetime.
func (s *namingStore) expireOverlaysLocked(svc *service) {
	now := s.clock.now()
	maps.DeleteFunc(svc.overlays, func(_ string, o *overlay) bool {
		return !o.deregisteredAt.IsZero() && now.Sub(o.deregisteredAt) > overlayLifetime
	})
}

// effectiveInstances returns all instances with the console edits applied. Equal records from two
// connections count as one instance.
func (v *service) effectiveInstances() []model.Instance {
	all := make([]model.Instance, 0, len(v.publications))
	for _, p := range v.publications {
		for _, in := range p.instances {
			in = v.applyDefaultsAndOverlay(in)
			twin := func(other model.Instance) bool {
				return other.InstanceId == in.InstanceId && reflect.DeepEqual(other, in)
			}
			if !slices.ContainsFunc(all, twin) {
				all = append(all, in)
			}
		}
	}
	return all
}

func (v *service) applyDefaultsAndOverlay(in model.Instance) model.Instance {
	in.ServiceName = v.key.nameWithGroup()
	if in.InstanceId == "" { // with the cluster as the client sent it, which may be empty
		in.InstanceId = fmt.Sprintf("%s#%d#%s#%s", in.Ip, in.Port, in.ClusterName, in.ServiceName)
	}
	if in.ClusterName == "" {
		in.ClusterName = defaultCluster
	}
	in.InstanceHeartBeatInterval, in.InstanceHeartBeatTimeOut, in.IpDeleteTimeout = heartbeatInterval, heartbeatTimeout, heartbeatDeleteTimeout
	metadata := map[string]string{}
	maps.Copy(metadata, in.Metadata)
	if o, ok := v.overlays[overlayKey(in.Ip, in.Port, in.ClusterName)]; ok {
		in.Weight, in.Enable = o.weight, o.enabled
		maps.Copy(metadata, o.metadata)
	}
	in.Metadata = metadata
	return in
}

// subscriberView returns the service as subscribers see it. Its hosts share their metadata with the store, so
// callers must only encode them. The store never changes an existing list.
func (v *service) subscriberView(clusters string, healthyOnly bool) model.Service {
	hosts := make([]model.Instance, 0, len(v.enabledInstances))
	for _, in := range v.enabledInstances {
		if (clusters == "" || slices.Contains(strings.Split(clusters, ","), in.ClusterName)) && (in.Healthy || !healthyOnly) {
			hosts = append(hosts, in)
		}
	}
	return model.Service{
		Name: v.key.Name, GroupName: v.key.Group, Clusters: clusters, CacheMillis: cacheMillis,
		Hosts: hosts, LastRefTime: v.lastRefTime, Valid: true,
	}
}

// editInstance applies a console edit to a registered instance.
func (s *namingStore) editInstance(k ServiceKey, ip string, port uint64, cluster string, o Overlay) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	svc, ok := s.services[k]
	if !ok {
		return fmt.Errorf("%s: %w", k.nameWithGroup(), errNoService)
	}
	key := overlayKey(ip, port, cluster)
	i := slices.IndexFunc(svc.allInstances, func(in model.Instance) bool { return overlayKey(in.Ip, in.Port, in.ClusterName) == key })
	if i < 0 {
		return fmt.Errorf("%s of %s: %w", key, k.nameWithGroup(), errNoInstance)
	}
	next := &overlay{weight: svc.allInstances[i].Weight, enabled: svc.allInstances[i].Enable, metadata: map[string]string{}}
	if old, ok := svc.overlays[key]; ok {
		maps.Copy(next.metadata, old.metadata)
		next.deregisteredAt = old.deregisteredAt
	}
	if o.Weight != nil {
		next.weight = *o.Weight
	}
	if o.Enabled != nil {
		next.enabled = *o.Enabled
	}
	maps.Copy(next.metadata, o.Metadata)
	svc.overlays[key] = next
	s.refreshLocked(svc)
	return nil
}

// replaceOverlay applies an edit of the HTTP API. It sets all three values and may precede the
// registration of the instance.
func (s *namingStore) replaceOverlay(k ServiceKey, key string, o *overlay) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	svc, ok := s.services[k]
	if !ok {
		return fmt.Errorf("%s: %w", k.nameWithGroup(), errNoService)
	}
	if old, ok := svc.overlays[key]; ok {
		o.deregisteredAt = old.deregisteredAt
	}
	svc.overlays[key] = o
	s.refreshLocked(svc)
	return nil
}
