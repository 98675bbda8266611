package devstack

import (
	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/devstack/internal/nacoswire"
)

// Space gives tests access to the state of one namespace. An empty group stands for DEFAULT_GROUP.
// All methods may be called concurrently. The caller may modify the returned values.
type Space struct {
	nacos     *nacoswire.Server
	namespace string
}

func (s *Space) serviceKey(group, name string) nacoswire.ServiceKey {
	return nacoswire.NewServiceKey(s.namespace, group, name)
}

func (s *Space) configKey(group, dataID string) nacoswire.ConfigKey {
	return nacoswire.NewConfigKey(s.namespace, group, dataID)
}

// Config returns the content of a config. ok is false if the config does not exist.
func (s *Space) Config(group, dataID string) (content string, ok bool) {
	return s.nacos.Config(s.configKey(group, dataID))
}

// Publish stores a config and notifies its listeners. It returns an error if Nacos would not accept
// the names.
func (s *Space) Publish(group, dataID, content string) error {
	return s.nacos.Publish(s.configKey(group, dataID), content)
}

// RemoveConfig removes a config if it exists and notifies its listeners.
func (s *Space) RemoveConfig(group, dataID string) { s.nacos.RemoveConfig(s.configKey(group, dataID)) }

// Instances returns all instances of a service, including disabled ones. Their values are those of
// the owner, overridden by console edits.
func (s *Space) Instances(group, service string) []model.Instance {
	return s.nacos.Instances(s.serviceKey(group, service))
}

// Services returns the names of the services that have an instance, sorted.
func (s *Space) Services(group string) []string { return s.nacos.Services(s.namespace, group) }

// Subscribers returns the number of connections that watch a service.
func (s *Space) Subscribers(group, service string) int {
	return s.nacos.Subscribers(s.serviceKey(group, service))
}

// UpdateInstance edits an instance of the default cluster as the Nacos console does. The edit
// overrides later registrations of the owner. It expires a minute after the instance is gone.
// UpdateInstance returns an error if the instance does not exist.
func (s *Space) UpdateInstance(group, service, ip string, port uint64, edit Overlay) error {
	return s.nacos.UpdateInstance(s.serviceKey(group, service), ip, port, "", nacoswire.Overlay(edit))
}

// Visible returns the history of the lists of enabled instances that watchers of a service could
// see, with one entry for each change. Changes are recorded before they are merged into pushes, so
// an instance that is in none of the lists was never visible. In a very long run only the newest
// changes are kept, at least 25 000 over all services.
func (s *Space) Visible(group, service string) []Visibility {
	return mapSlice(s.nacos.Visible(s.serviceKey(group, service)), newVisibility)
}
