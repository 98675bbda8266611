package directory

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/registry/recordname"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// Kind is the protocol of a server. Kratos reads it from the metadata as the scheme of the endpoint.
type Kind string

// The kinds of servers.
const (
	GRPC  Kind = "grpc"
	HTTP  Kind = "http"
	HTTPS Kind = "https"
)

const (
	// KeyGRPC is in the metadata of gRPC servers. Their processes report their interfaces, and need no baggage.
	KeyGRPC = "bg.grpc"

	// keyCopy marks an instance whose own record has another location.
	keyCopy = "bg.copy"
)

// connectTimeout is how long a registration waits for the address of Nacos.
const connectTimeout = time.Minute

// Register lists a server that listens on an address, until the process stops.
// While Nacos is unreachable, Register succeeds and registers later. It does nothing in a local App.
func (d *Directory) Register(kind Kind, listener string, r registry.Record) error {
	if d.client.Process().Mode.IsLocal {
		return nil
	}
	instance, err := d.instanceOf(kind, listener, &r)
	if err != nil {
		return err
	}
	d.client.Process().Readiness.EndWarmUp()
	ctx, cancel := context.WithTimeoutCause(context.Background(), connectTimeout,
		fmt.Errorf("no connection to Nacos after %v; set %s", connectTimeout, nacos.EnvAddress))
	defer cancel()
	if err := d.awaitConfig(ctx); err != nil {
		return err
	}
	d.awaitSubscriptions()
	own, standard := locationsOf(kind, &r, d.client.Identity().Service, d.config.Namespace)
	for _, at := range own {
		if err := d.registerAt(at, instance); err != nil {
			return err
		}
	}
	instance.Metadata = maps.Clone(instance.Metadata)
	instance.Metadata[keyCopy] = "1"
	if byDefaultName := (Location{own[0].Namespace, own[0].Group, standard.Name}); d.copies != noCopies && !slices.Contains(own, byDefaultName) {
		d.registerCopy(byDefaultName, instance)
		own = append(own, byDefaultName)
	}
	if !d.hasCopies(own[0].Namespace) || slices.Contains(own, standard) {
		return nil
	}
	if own[0].Namespace != standard.Namespace && d.rulesNamespaceAccess() == accessUnknown {
		go d.registerCopyIfAllowed(standard, instance)
	} else {
		d.registerCopy(standard, instance)
	}
	return nil
}

// Names returns the names under which Register lists a server. A name may occur twice.
func (d *Directory) Names(kind Kind, r registry.Record) (names []string) {
	own, standard := locationsOf(kind, &r, d.client.Identity().Service, "")
	if mode, _ := copyModeFromEnv(); mode != noCopies { // an invalid value stops the process
		own = append(own, standard)
	}
	for _, at := range own {
		names = append(names, at.Name)
	}
	return names
}

// locationsOf returns where a server is listed, and its default location.
func locationsOf(kind Kind, r *registry.Record, service, rulesNamespace string) (own []Location, standard Location) {
	names, variable := []string{service, recordname.HTTP(service)}, envHTTPName
	if kind == GRPC {
		names, variable = []string{recordname.GRPC(service)}, envGRPCName
	}
	standard = Location{Group: r.Group, Name: cmp.Or(r.Name, names[0])}.withoutSettings(rulesNamespace)
	if name := cmp.Or(r.Name, value.Getenv(variable)); name != "" {
		names = []string{name}
	}
	for _, name := range names {
		own = append(own, Location{r.Namespace, r.Group, name}.withSettings(rulesNamespace))
	}
	return own, standard
}

// instanceOf returns the fields that all records of a server share.
func (d *Directory) instanceOf(kind Kind, listener string, r *registry.Record) (in vo.RegisterInstanceParam, err error) {
	in.ClusterName = cmp.Or(r.Cluster, value.Getenv(envCluster), defaultCluster)
	if in.Weight, err = weightOf(r); err != nil {
		return in, err
	}
	if in.Metadata, err = metadataOf(r); err != nil {
		return in, err
	}
	in.Metadata["kind"] = cmp.Or(in.Metadata["kind"], string(kind))
	if version := cmp.Or(in.Metadata["version"], d.client.Identity().Version); version != "" {
		in.Metadata["version"] = version
	}
	if kind == GRPC {
		in.Metadata[KeyGRPC] = "1"
	}
	// Spring Cloud can select instances by this key without any code. A zone that the service has set stays.
	if color := d.client.Identity().Color; kind != GRPC && color != sdk.Neutral {
		in.Metadata["zone"] = cmp.Or(in.Metadata["zone"], color.String())
	}
	if in.Ip, in.Port, err = addressOf(r, listener); err != nil || in.Ip != "" {
		return in, err
	}
	if in.Ip = naming.HostIP(); net.ParseIP(in.Ip).IsLoopback() {
		d.client.Logger().Warn("bluegreen: this host has no network address, so only local callers can reach the server; set "+envAddress, "address", in.Ip)
	}
	return in, nil
}

func (d *Directory) registerAt(at Location, in vo.RegisterInstanceParam) error {
	n, err := d.naming(at.Namespace)
	if err != nil {
		return err
	}
	in.GroupName, in.ServiceName = at.Group, at.Name
	_, err = registry.Follow(d.client, n, []vo.RegisterInstanceParam{in})
	return err
}
