package fleet

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// StrayProcess is a process that belongs to the fleet, and follows the rules of another namespace.
type StrayProcess struct {
	sdk.Identity
	Namespace string
}

// RulesChoiceOf returns the choice of a process that has several registries, and no setting for its rules.
func RulesChoiceOf(r *sdk.Report) (choice inventory.RulesChoice, isAmbiguous bool) {
	choices, _ := sdk.ReadSections[inventory.RulesChoice](r, inventory.RulesChoiceSection) // unreadable counts as absent
	if len(choices) == 0 {
		return choice, false
	}
	return choices[0], true
}

// registryGroup is a group in a namespace of the registry.
type registryGroup struct{ namespace, group string }

func registryGroupsOf(r *sdk.Report) (all []registryGroup) {
	sections, _ := sdk.ReadSections[inventory.Records](r, inventory.RecordsSection) // unreadable counts as absent
	for _, records := range sections {
		for group := range records.Groups {
			if records.Namespace != "" {
				all = append(all, registryGroup{records.Namespace, group})
			}
		}
	}
	return all
}

// KnownNamespaces returns the namespaces in which the processes register, or could have their rules, sorted.
func KnownNamespaces(reports []sdk.Report) (all []string) {
	for i := range reports {
		for _, g := range registryGroupsOf(&reports[i]) {
			all = append(all, g.namespace)
		}
		choice, _ := RulesChoiceOf(&reports[i])
		for _, l := range choice.Others {
			all = append(all, l.Namespace)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// FindStrays returns those processes of another namespace that have a peer in the fleet. A peer has the same service,
// and registers in the same group or has chosen among the same registries. Other processes are another environment.
func FindStrays(fleet []sdk.Report, namespace string, others []sdk.Report) (strays []StrayProcess) {
	for i := range others {
		other := &others[i]
		groups := registryGroupsOf(other)
		choice, _ := RulesChoiceOf(other)
		isPeer := func(r sdk.Report) bool {
			if r.Identity.Service != other.Identity.Service {
				return false
			}
			own, isAmbiguous := RulesChoiceOf(&r)
			if ownGroups := registryGroupsOf(&r); len(ownGroups) > 0 && len(groups) > 0 {
				return slices.ContainsFunc(ownGroups, func(g registryGroup) bool { return slices.Contains(groups, g) })
			}
			return isAmbiguous && slices.Contains(choice.Others, own.Chosen) && slices.Contains(own.Others, choice.Chosen)
		}
		if !other.Leaving && slices.ContainsFunc(fleet, isPeer) {
			strays = append(strays, StrayProcess{other.Identity, namespace})
		}
	}
	return strays
}
