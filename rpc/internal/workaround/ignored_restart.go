// Defect: after the notice that an instance is about to stop, dubbo-go v3.3.3 remembers the address
// for 30 s, and ignores an instance that registers there in this time, unless it has another timestamp.
// By application, a provider of v3.3.2 has no timestamp of its own. The registry announces a new process
// only once, so such a provider would never be called again if it restarts at the same address within 30 s.
//
// Workaround: the instance is removed as if the registry had removed it, so dubbo-go does not
// remember the address. An instance that is still registered may therefore return to the list, and
// receives calls while it serves.
//
// Obsolete when: no provider has v3.3.2, or RegistryDirectory.RemoveClosingInstance no longer makes the
// directory ignore later registrations.

package workaround

import (
	"sync"

	clusterdirectory "dubbo.apache.org/dubbo-go/v3/cluster/directory"
	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/graceful_shutdown"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	dubboregistry "dubbo.apache.org/dubbo-go/v3/registry"
	"dubbo.apache.org/dubbo-go/v3/remoting"
)

// closingNoticeReceiver replaces one of dubbo-go's directories as the receiver of the notice that an
// instance is about to stop.
type closingNoticeReceiver struct {
	listener dubboregistry.NotifyListener
}

var _ clusterdirectory.ClosingInstanceRemover = (*closingNoticeReceiver)(nil)

// RemoveClosingInstance implements dubbo-go's ClosingInstanceRemover.
func (c *closingNoticeReceiver) RemoveClosingInstance(key string) bool {
	c.listener.Notify(&dubboregistry.ServiceEvent{
		Action: remoting.EventTypeDel, Service: common.NewURLWithOptions(),
		KeyFunc: func(*common.URL) string { return key },
	})
	return true
}

var directoryReplaceMu sync.Mutex // held while a directory is replaced

// InterceptClosingNotices replaces the directories that receive notices of stopping instances, for the
// services in a list of instances.
func InterceptClosingNotices(instances []base.Invoker) {
	directoryReplaceMu.Lock()
	defer directoryReplaceMu.Unlock()
	known := map[string]bool{}
	for _, i := range instances {
		url := i.GetURL()
		if url == nil || known[url.ServiceKey()] {
			continue
		}
		service := url.ServiceKey()
		known[service] = true
		all := graceful_shutdown.DefaultClosingDirectoryRegistry()
		for _, remover := range all.Find(service) {
			if list, ok := remover.(dubboregistry.NotifyListener); ok {
				all.Register(service, &closingNoticeReceiver{list})
				all.Unregister(service, remover)
			}
		}
	}
}
