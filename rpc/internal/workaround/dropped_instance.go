// Defect: by application, a caller of dubbo-go v3.3.2 reads the metadata of an instance when it gets a list
// of instances. If the read fails, it drops the instance until the list changes, which may take days. Local
// metadata come from the provider, so a short network fault is enough. Remote metadata come from Nacos, which
// confirms a write before it serves the document.
//
// Workaround: the caller reads missing metadata again, in the background. When it has them, dubbo-go gets the
// same list again. For callers without the SDK, a provider also waits until it can read its remote metadata
// before it registers. That alone would not suffice, because a caller may ask another node of Nacos.
//
// Obsolete when: ServiceInstancesChangedListenerImpl repeats GetMetadataInfo after an error.

package workaround

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/common/extension"
	"dubbo.apache.org/dubbo-go/v3/metadata/info"
	"dubbo.apache.org/dubbo-go/v3/metadata/report"
	dubboregistry "dubbo.apache.org/dubbo-go/v3/registry"
	"dubbo.apache.org/dubbo-go/v3/registry/protocol"
	"dubbo.apache.org/dubbo-go/v3/registry/servicediscovery"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/wait/backoff"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// rereadBackoff spaces the reads of a caller. Nacos usually serves a new document within a second.
var rereadBackoff = backoff.Policy{First: 500 * time.Millisecond, Max: 30 * time.Second, Jitter: true}

// localRereadDivisor slows down the reads of local metadata that keep failing: a delay is at least the duration of
// the fault divided by this. dubbo-go never frees the invoker of such a read, so their number must stay small.
const localRereadDivisor = 20

// readBackTimeout limits how long a provider waits for its own metadata. It registers afterwards in any case.
const readBackTimeout = 3 * time.Second

// readBackBackoff spaces the reads of a provider.
var readBackBackoff = backoff.Policy{First: 50 * time.Millisecond, Max: 500 * time.Millisecond}

// ReadBackMetadata makes a provider wait until Nacos serves the metadata that it has written. It applies to the
// metadata reports for Nacos that dubbo-go creates from now on.
func ReadBackMetadata() {
	if inner := extension.GetMetadataReportFactory(constant.NacosKey); inner != nil {
		extension.SetMetadataReportFactory(constant.NacosKey, func() report.MetadataReportFactory { return readBackReportFactory{inner} })
	}
}

type readBackReportFactory struct{ inner report.MetadataReportFactory }

// CreateMetadataReport implements report.MetadataReportFactory.
func (f readBackReportFactory) CreateMetadataReport(url *common.URL) report.MetadataReport {
	inner := f.inner.CreateMetadataReport(url)
	if inner == nil {
		return nil
	}
	return readBackReport{inner}
}

type readBackReport struct{ report.MetadataReport }

// PublishAppMetadata implements report.MetadataReport. It returns when Nacos serves the document.
func (r readBackReport) PublishAppMetadata(application, revision string, metadata *info.MetadataInfo) error {
	if err := r.MetadataReport.PublishAppMetadata(application, revision, metadata); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), readBackTimeout)
	defer cancel()
	delays := readBackBackoff.Start()
	for r.isMissing(application, revision) {
		if !pause.For(ctx, delays.Next()) {
			break
		}
	}
	return nil
}

// isMissing reports whether Nacos answers that it has no such metadata: dubbo-go then parses an empty text.
// A refused read says nothing about the document.
func (r readBackReport) isMissing(application, revision string) bool {
	_, err := r.GetAppMetadata(application, revision)
	_, isEmpty := errors.AsType[*json.SyntaxError](err)
	return isEmpty
}

// metadataCache holds the metadata that a caller has read, by application and revision.
type metadataCache interface {
	// lacks reports whether the metadata are missing. It sends no request.
	lacks(application, revision string) bool
	// fill reads the metadata of an instance, unless the cache has them.
	fill(application string, instance model.Instance)
}

// dubboCache is dubbo-go's cache for the registry whose connection has this name in the pool.
type dubboCache struct{ poolKey string }

// lacks asks for an instance that names no metadata service. Only the cache can answer that.
func (c dubboCache) lacks(application, revision string) bool {
	return c.read(application, model.Instance{Metadata: map[string]string{
		constant.ExportedServicesRevisionPropertyName: revision,
		constant.MetadataStorageTypePropertyName:      constant.DefaultMetadataStorageType,
	}}) != nil
}

func (c dubboCache) fill(application string, instance model.Instance) {
	_ = c.read(application, instance) // dubbo-go logs a failed request
}

// read does nothing if dubbo-go has closed the registry.
func (c dubboCache) read(application string, i model.Instance) error {
	factory, ok := protocol.GetProtocol().(dubboregistry.RegistryFactory)
	if !ok {
		return nil
	}
	for _, r := range factory.GetRegistries() {
		url := r.GetURL()
		if url == nil || url.Protocol != constant.ServiceRegistryProtocol ||
			url.GetParam(constant.ClientNameKey, "")+url.GetParam(constant.RegistryNamespaceKey, "") != c.poolKey {
			continue
		}
		instance := &dubboregistry.DefaultServiceInstance{ServiceName: application, Host: i.Ip, Metadata: i.Metadata}
		_, err := servicediscovery.GetMetadataInfo(application, instance, revisionOf(i), url.GetParam(constant.RegistryIdKey, constant.DefaultKey))
		return err
	}
	return nil
}

// revisionOf returns the revision of an instance's metadata, or "" if it provides no interface.
func revisionOf(i model.Instance) string {
	if revision := i.Metadata[constant.ExportedServicesRevisionPropertyName]; revision != "0" {
		return revision
	}
	return ""
}

// RereadMetadata returns a naming client for dubbo-go that reads the missing metadata of listed instances again,
// and then repeats their list. poolKey is the name of the client in dubbo-go's pool.
func RereadMetadata(client naming_client.INamingClient, poolKey string) naming_client.INamingClient {
	return &repeatingClient{INamingClient: client, cache: dubboCache{poolKey}}
}

type repeatingClient struct {
	naming_client.INamingClient
	cache metadataCache

	mu    sync.Mutex
	lists map[string][]*repeatableList // by application
}

// Subscribe keeps the last list of an application. The list of an interface needs no metadata.
func (c *repeatingClient) Subscribe(param *vo.SubscribeParam) error {
	if param != nil && param.SubscribeCallback != nil && !strings.HasPrefix(param.ServiceName, constant.ProviderCategory+":") {
		l := &repeatableList{cache: c.cache, application: param.ServiceName, callback: param.SubscribeCallback, missing: map[string]bool{}}
		c.mu.Lock()
		if c.lists == nil {
			c.lists = map[string][]*repeatableList{}
		}
		c.lists[l.application] = append(c.lists[l.application], l)
		c.mu.Unlock()
		// Modify param itself: Unsubscribe identifies a callback by its address in param.
		param.SubscribeCallback = l.deliver
	}
	return c.INamingClient.Subscribe(param)
}

// Unsubscribe also ends the repeats. dubbo-go names only the application, and its callback would panic afterwards.
func (c *repeatingClient) Unsubscribe(param *vo.SubscribeParam) error {
	if param != nil {
		c.mu.Lock()
		removed := c.lists[param.ServiceName]
		delete(c.lists, param.ServiceName)
		c.mu.Unlock()
		for _, l := range removed {
			l.forget()
		}
	}
	return c.INamingClient.Unsubscribe(param)
}

// repeatableList is the last list of one subscription.
type repeatableList struct {
	cache       metadataCache
	application string

	mu        sync.Mutex // locked while callback runs, so that a repeat cannot replace a newer list
	callback  func([]model.Instance, error)
	instances []model.Instance
	missing   map[string]bool // revisions for which a read is planned
}

// deliver also covers a read that has failed before the subscription, because the first list causes another one.
func (l *repeatableList) deliver(instances []model.Instance, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.instances = cloneInstances(instances)
	l.callback(instances, err)
	checked := map[string]bool{"": true}
	for _, i := range l.instances {
		revision := revisionOf(i)
		if !checked[revision] && !l.missing[revision] && l.cache.lacks(l.application, revision) {
			l.missing[revision] = true
			time.AfterFunc(rereadBackoff.Delay(0), func() { l.reread(revision, time.Now(), 1) })
		}
		checked[revision] = true
	}
}

func (l *repeatableList) forget() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.instances = nil
}

// reread reads the metadata of a revision until the cache has them, or no instance has the revision. It holds no
// lock during a read, because that would delay the next list, and with it a drain.
func (l *repeatableList) reread(revision string, began time.Time, failures int) {
	instance, ok := l.nextSource(revision, failures)
	if !ok {
		return
	}
	l.cache.fill(l.application, instance)
	if !l.cache.lacks(l.application, revision) {
		l.repeat(revision)
		return
	}
	delay := rereadBackoff.Delay(failures)
	if instance.Metadata[constant.MetadataStorageTypePropertyName] != constant.RemoteMetadataStorageType {
		delay = max(delay, time.Since(began)/localRereadDivisor)
	}
	time.AfterFunc(delay, func() { l.reread(revision, began, failures+1) })
}

// nextSource returns the instances of a revision in turn. If none is left, the revision is no longer missing.
func (l *repeatableList) nextSource(revision string, turn int) (model.Instance, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	sources := slices.DeleteFunc(slices.Clone(l.instances), func(i model.Instance) bool { return revisionOf(i) != revision })
	if len(sources) == 0 {
		delete(l.missing, revision)
		return model.Instance{}, false
	}
	return sources[turn%len(sources)], true
}

// repeat delivers the last list again, after the metadata of a revision have arrived.
func (l *repeatableList) repeat(revision string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.missing, revision)
	if len(l.instances) > 0 {
		l.callback(cloneInstances(l.instances), nil)
	}
}

// cloneInstances also copies the metadata, because dubbo-go changes and keeps them.
func cloneInstances(instances []model.Instance) []model.Instance {
	instances = slices.Clone(instances)
	for i := range instances {
		instances[i].Metadata = maps.Clone(instances[i].Metadata)
	}
	return instances
}
