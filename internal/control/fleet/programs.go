package fleet

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ProgramOf returns the program of a process; "" if it reports none.
func ProgramOf(r *sdk.Report) inventory.Program {
	programs, _ := sdk.ReadSections[inventory.Program](r, inventory.ProgramSection) // unreadable counts as absent
	if len(programs) == 0 || r.Identity.Version == sdk.Guarded {
		return ""
	}
	return programs[0]
}

// ServicesWithSameProgram returns the services of which a process of the colour runs a program of the other colour, sorted.
func ServicesWithSameProgram(reports []sdk.Report, color sdk.Color) (services []string) {
	type use struct {
		service string
		color   sdk.Color
		program inventory.Program
	}
	isUsed := map[use]bool{}
	for i := range reports {
		if r := &reports[i]; !r.Leaving {
			isUsed[use{r.Identity.Service, r.Identity.Color, ProgramOf(r)}] = true
		}
	}
	for u := range isUsed {
		if u.color == color && u.program != "" && isUsed[use{u.service, color.Other(), u.program}] {
			services = append(services, u.service)
		}
	}
	slices.Sort(services)
	return slices.Compact(services)
}
