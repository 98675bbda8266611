package directory

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"net/url"
	"strconv"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/registry"
)

// The environment variables. registry.Record describes all but envCopy.
const (
	envNamespace = "BLUE_GREEN_REGISTRY_NAMESPACE"
	envGroup     = "BLUE_GREEN_REGISTRY_GROUP"
	envCluster   = "BLUE_GREEN_REGISTRY_CLUSTER"
	envGRPCName  = "BLUE_GREEN_REGISTRY_GRPC_NAME"
	envHTTPName  = "BLUE_GREEN_REGISTRY_HTTP_NAME"
	envWeight    = "BLUE_GREEN_REGISTRY_WEIGHT"
	envMetadata  = "BLUE_GREEN_REGISTRY_METADATA"
	envAddress   = "BLUE_GREEN_REGISTRY_ADDRESS"
	envCopy      = "BLUE_GREEN_REGISTRY_COPY" // see copyMode
)

// Defaults and limits of Nacos.
const (
	publicNamespace      = "public"
	defaultGroup         = "DEFAULT_GROUP"
	defaultCluster       = "DEFAULT"
	minWeight, maxWeight = 0.01, 10000
)

// Location identifies a list of instances in Nacos. An empty namespace or group is that of the process.
type Location struct{ Namespace, Group, Name string }

// ParseLocation returns the location of a record with the parameters group and namespace of a URL's
// query. It ignores other parameters, which the resolvers of frameworks have.
func ParseLocation(name, query string) (Location, error) {
	values, err := url.ParseQuery(query)
	if err != nil {
		return Location{}, fmt.Errorf("invalid parameters %q of service %s: %w; want group=GROUP&namespace=ID", query, name, err)
	}
	return Location{values.Get("namespace"), values.Get("group"), name}, nil
}

// withSettings completes a location from the environment and the defaults.
func (l Location) withSettings(rulesNamespace string) Location {
	return Location{cmp.Or(l.Namespace, value.Getenv(envNamespace), rulesNamespace), cmp.Or(l.Group, value.Getenv(envGroup), defaultGroup), l.Name}
}

// withoutSettings returns the default location. Processes without the variables register and look there.
func (l Location) withoutSettings(rulesNamespace string) Location {
	return Location{rulesNamespace, cmp.Or(l.Group, defaultGroup), l.Name}
}

// copyMode says which records a process uses in addition to those that its settings name.
type copyMode int

const (
	// copyOfDefaultName is the default. A server whose name comes from a variable keeps its default name too, in its
	// own namespace and group.
	copyOfDefaultName copyMode = iota
	// noCopies is for environments that differ only in the names of their records.
	noCopies
	// copiesInDefaultLocation adds the default location for servers and callers. Another environment may use that.
	copiesInDefaultLocation
)

func copyModeFromEnv() (copyMode, error) {
	text := value.Getenv(envCopy)
	if text == "" {
		return copyOfDefaultName, nil
	}
	isOn, err := strconv.ParseBool(text)
	if err != nil {
		return noCopies, fmt.Errorf("%s: invalid value %q: want true or false", envCopy, text)
	}
	if isOn {
		return copiesInDefaultLocation, nil
	}
	return noCopies, nil
}

// weightOf returns the weight of a record; 0 if it has none.
func weightOf(r *registry.Record) (float64, error) {
	source, text := "Record.Weight", fmt.Sprint(r.Weight)
	if r.Weight == 0 {
		if source, text = envWeight, value.Getenv(envWeight); text == "" {
			return 0, nil
		}
	}
	if w, err := strconv.ParseFloat(text, 64); err == nil && w >= minWeight && w <= maxWeight {
		return w, nil
	}
	return 0, fmt.Errorf("%s: invalid weight %q: want a number from %v to %v", source, text, minWeight, maxWeight)
}

// metadataOf returns the metadata of a record together with those of the environment.
func metadataOf(r *registry.Record) (map[string]string, error) {
	metadata := map[string]string{}
	for pair := range strings.SplitSeq(value.Getenv(envMetadata), ",") {
		key, text, ok := strings.Cut(pair, "=")
		if key = strings.TrimSpace(key); ok && key != "" {
			metadata[key] = strings.TrimSpace(text)
		} else if ok || key != "" {
			return nil, fmt.Errorf("%s: invalid entry %q: want KEY=VALUE, several with commas", envMetadata, pair)
		}
	}
	maps.Copy(metadata, r.Metadata)
	for key := range metadata {
		if strings.HasPrefix(key, "bg.") {
			return nil, fmt.Errorf("the metadata key %q is reserved for the SDK; remove it from Record.Metadata or %s", key, envMetadata)
		}
	}
	return metadata, nil
}

// addressOf returns the host and the port to register. The host is "" if only the machine's interfaces
// can tell it.
func addressOf(r *registry.Record, listener string) (host string, port uint64, err error) {
	if host, port, err = splitAddress(listener); err != nil {
		return "", 0, err
	}
	sources := [][2]string{{"Record.Address", r.Address}, {envAddress, value.Getenv(envAddress)}}
	if isAnyHost(host) {
		host = ""
		for _, name := range []string{"POD_IP", "DUBBO_IP_TO_REGISTRY"} {
			sources = append(sources, [2]string{name, value.Getenv(name)})
		}
	}
	for _, source := range sources {
		name, address := source[0], source[1]
		if address == "" {
			continue
		}
		if _, _, err := net.SplitHostPort(address); err != nil {
			address = net.JoinHostPort(strings.Trim(address, "[]"), strconv.FormatUint(port, 10))
		}
		if host, port, err = splitAddress(address); err != nil || !isCallableHost(host) {
			return "", 0, fmt.Errorf("%s: invalid address %q: want the host or host:port that callers connect to", name, source[1])
		}
		break
	}
	return host, port, nil
}

func splitAddress(address string) (host string, port uint64, err error) {
	host, digits, err := net.SplitHostPort(address)
	if err != nil {
		return "", 0, err
	}
	if port, err = strconv.ParseUint(digits, 10, 16); err != nil || port == 0 {
		return "", 0, fmt.Errorf("invalid address %s: want a port from 1 to 65535", address)
	}
	return host, port, nil
}

func isAnyHost(host string) bool { return host == "" || net.ParseIP(host).IsUnspecified() }

func isCallableHost(host string) bool {
	_, err := netip.ParseAddr(host)
	return !isAnyHost(host) && (err == nil || !strings.ContainsAny(host, ":/,$ "))
}
