package sdk

import (
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/registry/kubedns"
)

// DNSName is a Kubernetes Service by which callers reach a service of the channel. The Services NAME-blue
// and NAME-green have the same ports, and select one colour each. The controller writes these entries.
type DNSName struct {
	Name      string `yaml:"name" json:"name"`
	Namespace string `yaml:"namespace" json:"namespace"`
	Service   string `yaml:"service" json:"service"`
	IP        string `yaml:"ip,omitempty" json:"ip,omitempty"` // the cluster IP; "": the Service is headless
	Ports     []int  `yaml:"ports,flow,omitempty" json:"ports,omitempty"`
}

// HasPort reports whether calls to the port reach the service. A headless Service has all ports. n may be nil.
func (n *DNSName) HasPort(port int) bool {
	return n != nil && (n.IP == "" || slices.Contains(n.Ports, port))
}

// HostOf returns the host of a colour, for a caller that reaches the Service as host.
func (n *DNSName) HostOf(host string, color Color) string {
	name := n.Name + "-" + color.String()
	if host == n.IP {
		return name + "." + n.Namespace + ".svc"
	}
	if _, suffix, ok := strings.Cut(host, "."); ok {
		return name + "." + suffix
	}
	return name
}

// FindDNSName returns the Service that a host means in this process, or nil. The host has no port. The
// result must not be changed, and its channel may be idle.
func (r *Rules) FindDNSName(host string) *DNSName {
	if len(r.dnsNames) == 0 {
		return nil
	}
	return r.dnsNames[kubedns.OwnSearch().KeyOf(host)]
}

func (r *Rules) addDNSNames(ch *Channel) {
	for i := range ch.DNS {
		n := &ch.DNS[i]
		if n.Name == "" || !ch.Has(n.Service) {
			continue
		}
		if r.dnsNames == nil {
			r.dnsNames = map[kubedns.Key]*DNSName{}
		}
		if r.dnsNames[kubedns.Key{Name: n.Name, Namespace: n.Namespace}] = n; n.IP != "" {
			r.dnsNames[kubedns.Key{Name: n.IP}] = n
		}
	}
}

func cloneDNSNames(names []DNSName) []DNSName {
	names = slices.Clone(names)
	for i := range names {
		names[i].Ports = slices.Clone(names[i].Ports)
	}
	return names
}
