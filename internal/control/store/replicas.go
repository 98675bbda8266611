package store

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// RequiredProcesses returns the least number of processes that a colour of a service must have.
func (s *settings) RequiredProcesses(service string, color sdk.Color) int {
	if n, isSet := s.configuredReplicas(service, color); isSet {
		return n
	}
	return 1
}

// HasReplicas reports whether an operator has set the number of processes of a colour of a
// service.
func (s *settings) HasReplicas(service string, color sdk.Color) bool {
	_, isSet := s.configuredReplicas(service, color)
	return isSet
}

// configuredReplicas returns the number of processes that the operator or the orchestrator has set for a
// colour of a service.
func (s *settings) configuredReplicas(service string, color sdk.Color) (n int, isSet bool) {
	for _, replicas := range []map[string]int{s.Replicas, s.Inventory.lastAnswer().Replicas} {
		for _, name := range []string{service + "/" + color.String(), service} {
			if n, isSet = replicas[name]; isSet {
				return n, true
			}
		}
	}
	return 0, false
}

// mayHaveNoProcess reports whether the operator allows a colour to have no process of a service.
func (s *settings) mayHaveNoProcess(service string, color sdk.Color) bool {
	return slices.Contains(s.AddedOrRemovedServices, service) || s.RequiredProcesses(service, color) == 0
}

// extendServices returns the services of a channel and those of WithChangingServices.
func (s *settings) extendServices(services []string) []string {
	all := slices.Clone(services)
	for _, service := range s.AddedOrRemovedServices {
		if !slices.Contains(all, service) {
			all = append(all, service)
		}
	}
	return all
}
