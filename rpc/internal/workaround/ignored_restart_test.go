package workaround

import (
	"slices"
	"testing"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/graceful_shutdown"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	dubboregistry "dubbo.apache.org/dubbo-go/v3/registry"
	"dubbo.apache.org/dubbo-go/v3/remoting"
)

// recordingDirectory records the calls that it receives.
type recordingDirectory struct {
	removedKeys  []string // with RemoveClosingInstance, which makes dubbo-go remember the address
	notifiedKeys []string // with Notify, like removals by the registry
}

func (d *recordingDirectory) RemoveClosingInstance(key string) bool {
	d.removedKeys = append(d.removedKeys, key)
	return true
}

func (d *recordingDirectory) Notify(e *dubboregistry.ServiceEvent) {
	if e.Action == remoting.EventTypeDel {
		d.notifiedKeys = append(d.notifiedKeys, e.Key())
	}
}

func (d *recordingDirectory) NotifyAll([]*dubboregistry.ServiceEvent, func()) {}

// An instance that announces its stop is removed, and its address remains usable.
func TestClosingInstanceIsNotRemembered(t *testing.T) {
	dir, service := &recordingDirectory{}, "x.closing"
	all := graceful_shutdown.DefaultClosingDirectoryRegistry()
	all.Register(service, dir)
	url := common.NewURLWithOptions(common.WithParamsValue(constant.InterfaceKey, service), common.WithPath("/"+service))
	list := []base.Invoker{&instance{url: url}, &instance{url: url}, &instance{}}
	InterceptClosingNotices(list)
	InterceptClosingNotices(list) // the second call changes nothing
	for _, remover := range all.Find(service) {
		defer all.Unregister(service, remover)
	}
	graceful_shutdown.DefaultClosingEventHandler().HandleClosingEvent(graceful_shutdown.ClosingEvent{
		Source: "triple-health-watch", InstanceKey: "tri://10.0.0.1:20000", ServiceKey: service,
	})
	if want := []string{"tri://10.0.0.1:20000"}; len(dir.removedKeys) > 0 || !slices.Equal(dir.notifiedKeys, want) {
		t.Errorf("removed %q and told %q, want none and %q", dir.removedKeys, dir.notifiedKeys, want)
	}
}
