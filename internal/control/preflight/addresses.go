package preflight

import (
	"fmt"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/registry/presence"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// findSharedAddresses finds the addresses that several processes register. Callers reach at most one of them there.
func findSharedAddresses(s *Snapshot) (all []Finding) {
	processes := map[string][]string{}
	for i := range s.Reports {
		r := &s.Reports[i]
		sections, _ := sdk.ReadSections[inventory.Records](r, inventory.RecordsSection) // unreadable counts as absent
		for _, records := range sections {
			for _, address := range records.Addresses {
				if name := fmt.Sprintf("%s:%d", r.Identity.Host, r.Identity.PID); !r.Leaving && !slices.Contains(processes[address], name) {
					processes[address] = append(processes[address], name)
				}
			}
		}
	}
	for _, address := range sortedKeys(processes) {
		if names := processes[address]; len(names) > 1 {
			all = append(all, Finding{
				Subject: address,
				Text:    textf("%d processes register this address, such as %s, and callers reach at most one of them", len(names), strings.Join(names[:2], " and ")),
				Remedy:  textf("register the address of the host, with DUBBO_IP_TO_REGISTRY or BLUE_GREEN_REGISTRY_ADDRESS, and give each process its own port"),
			})
		}
	}
	return all
}

// findUnreachablePresence returns one finding for each provider whose port some callers cannot reach.
func findUnreachablePresence(s *Snapshot) (all []Finding) {
	callers, example := map[string][]string{}, map[string]string{}
	for i := range s.Reports {
		sections, _ := sdk.ReadSections[map[string]string](&s.Reports[i], presence.UnreachableSection) // unreadable counts as absent
		for _, addresses := range sections {
			for provider, address := range addresses {
				callers[provider], example[provider] = append(callers[provider], s.Reports[i].Identity.Service), address
			}
		}
	}
	for _, provider := range sortedKeys(callers) {
		names := strings.Join(slices.Compact(slices.Sorted(slices.Values(callers[provider]))), ", ")
		all = append(all, Finding{
			Subject: provider,
			Text:    textf("%s cannot reach its presence port, such as %s; if Nacos loses a colour of this service, these callers drop it", names, example[provider]),
			Remedy:  textf("set BLUE_GREEN_PRESENCE_PORT in %s to a port that callers reach, or to off", provider),
		})
	}
	return all
}
