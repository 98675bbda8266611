package directory

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/registry"
)

var errLocal = errors.New("a local App has no Nacos to find it in; give the client a fixed address, such as localhost:9000")

// Subscribe calls deliver with the instances of a record, one list at a time, until the process stops. It
// blocks until the address of Nacos is known. With BLUE_GREEN_REGISTRY_COPY=true, the lists include the processes
// with the SDK that register only in the default location. A local App gets an error.
func (d *Directory) Subscribe(at Location, deliver func([]model.Instance)) error {
	if d.client.Process().Mode.IsLocal {
		return errLocal
	}
	if err := d.awaitConfig(context.Background()); err != nil {
		return err
	}
	own, standard := at.withSettings(d.config.Namespace), at.withoutSettings(d.config.Namespace)
	if own == standard || !d.hasCopies(own.Namespace) {
		return d.subscribeAt(own, deliver)
	}
	var mu sync.Mutex
	var lists [2][]model.Instance
	setList := func(i int) func([]model.Instance) {
		return func(list []model.Instance) {
			mu.Lock()
			defer mu.Unlock()
			lists[i] = list
			deliver(mergeInstances(lists[0], lists[1]))
		}
	}
	if err := d.subscribeAt(own, setList(0)); err != nil {
		return err
	}
	if err := d.subscribeAt(standard, setList(1)); err != nil {
		d.client.Logger().Warn("bluegreen: failed to look for servers in the default record; if there are none, unset "+envCopy,
			"namespace", standard.Namespace, "service", standard.Name, "error", err)
	}
	return nil
}

// DescribeSearch returns the end of an error about a record without instances: where [Directory.Subscribe] looks for
// them, and what to do. It returns "" until the address of Nacos is known.
func (d *Directory) DescribeSearch(at Location) string {
	select {
	case <-d.configured:
		at = at.withSettings(d.config.Namespace)
		return fmt.Sprintf(" in namespace %q and group %q; start the service there, or add ?group=GROUP&namespace=ID to its name if it registers elsewhere", at.Namespace, at.Group)
	default:
		return ""
	}
}

// mergeInstances adds the instances that the SDK has registered only in the default location. Other
// instances there may belong to another environment.
func mergeInstances(own, standard []model.Instance) []model.Instance {
	type address struct {
		ip   string
		port uint64
	}
	var all []model.Instance
	isAdded := map[address]bool{}
	for _, in := range standard {
		if in.Metadata[registry.KeyService] != "" && in.Metadata[keyCopy] == "" {
			all, isAdded[address{in.Ip, in.Port}] = append(all, in), true
		}
	}
	// A server in both lists has kept its old registrar, whose instance has no colour.
	return append(all, slices.DeleteFunc(slices.Clone(own), func(in model.Instance) bool { return isAdded[address{in.Ip, in.Port}] })...)
}

func (d *Directory) subscribeAt(at Location, deliver func([]model.Instance)) error {
	n, err := d.naming(at.Namespace)
	if err != nil {
		return err
	}
	return n.Subscribe(&vo.SubscribeParam{GroupName: at.Group, ServiceName: at.Name, SubscribeCallback: func(list []model.Instance, err error) {
		if err == nil {
			deliver(list)
		}
	}})
}
