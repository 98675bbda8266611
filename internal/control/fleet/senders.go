package fleet

import (
	"net"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Texts of [Hosts.DescribeSender].
var (
	msgUnknownSender = message.Declare("sender.unknown", "an unknown address")
	msgSenderHost    = message.Declare("sender.host", "%s (host of %s)")
	msgCrowdedHost   = message.Declare("sender.crowded-host", "%s (host of %s and %d more)")
)

// CensusOf returns the census of a process. A missing or invalid section gives the zero value.
func CensusOf(r *sdk.Report) census.Census {
	sections, _ := sdk.ReadSections[census.Census](r, census.Section)
	return append(sections, census.Census{})[0]
}

// HostsOf returns the name and the known addresses of a process's host.
func HostsOf(r *sdk.Report) []string {
	hosts := []string{r.Identity.Host, r.Address}
	sections, _ := sdk.ReadSections[inventory.Records](r, inventory.RecordsSection) // an invalid section counts as missing
	for _, s := range sections {
		for _, address := range s.Addresses {
			host, _, _ := net.SplitHostPort(address) // "" if it is invalid
			hosts = append(hosts, host)
		}
	}
	return slices.DeleteFunc(hosts, func(host string) bool { return host == "" })
}

// Hosts has the services that report from each host.
type Hosts map[string][]string

// NewHosts returns the hosts of the processes.
func NewHosts(reports []sdk.Report) Hosts {
	h := Hosts{}
	for i := range reports {
		h.Add(&reports[i])
	}
	return h
}

// Add adds a process.
func (h Hosts) Add(r *sdk.Report) {
	for _, host := range HostsOf(r) {
		if !slices.Contains(h[host], r.Identity.Service) {
			h[host] = append(h[host], r.Identity.Service)
		}
	}
}

// DescribeSender names a host that calls the service callee, and the other services that report from there.
func (h Hosts) DescribeSender(host, callee string) message.Message {
	const most = 4
	services := slices.DeleteFunc(slices.Clone(h[host]), func(service string) bool { return service == callee })
	switch slices.Sort(services); {
	case host == "":
		return msgUnknownSender.New()
	case len(services) == 0:
		return message.Text(host)
	case len(services) > most:
		return msgCrowdedHost.New(host, strings.Join(services[:most], ", "), len(services)-most)
	}
	return msgSenderHost.New(host, strings.Join(services, ", "))
}
