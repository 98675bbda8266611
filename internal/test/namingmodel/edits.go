package namingmodel

import (
	"maps"
	"slices"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
)

// editExpiry is how long an edit outlives its instance.
const editExpiry = time.Minute

// edit has the values that the admin API has set for the instance at one IP address.
type edit struct {
	values      model.Instance
	absentSince time.Time // zero while the instance is registered
}

// Edit overrides the enabled flag, the weight and the given metadata of an instance in the default group, as the admin
// API does. The edit survives [Registry.Clear].
func (r *Registry) Edit(name string, values model.Instance) {
	r.mu.Lock()
	s := r.serviceOf(keyOf("", name))
	if s.edits == nil {
		s.edits = map[string]*edit{}
	}
	s.edits[values.Ip] = &edit{values: values}
	r.mu.Unlock()
	r.scheduleRefresh(s)
}

// ListAll is like [Registry.List], with the disabled instances.
func (r *Registry) ListAll(name string) []model.Instance {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.serviceOf(keyOf("", name)).all)
}

// applyEdits changes the instances of a new list, and forgets the edits that have expired. It needs the lock.
func (s *service) applyEdits(instances []model.Instance) {
	for ip, e := range s.edits {
		i := slices.IndexFunc(instances, func(in model.Instance) bool { return in.Ip == ip })
		switch {
		case !e.absentSince.IsZero() && time.Since(e.absentSince) > editExpiry:
			delete(s.edits, ip)
		case i >= 0:
			in := &instances[i]
			e.absentSince = time.Time{}
			in.Enable, in.Weight, in.Metadata = e.values.Enable, e.values.Weight, maps.Clone(in.Metadata)
			maps.Copy(in.Metadata, e.values.Metadata)
		case e.absentSince.IsZero():
			e.absentSince = time.Now()
		}
	}
}
