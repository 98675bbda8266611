package status

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
)

// ServiceTable returns the headings and the cells of a table of services. It leaves out columns that no row fills.
func ServiceTable(services timeline.Services) (head []string, rows [][]string) {
	hasVerdicts := slices.ContainsFunc(services.Rows, func(s timeline.Service) bool { return s.Verdict != "" })
	hasNotes := slices.ContainsFunc(services.Rows, func(s timeline.Service) bool { return !s.Note.IsZero() })
	selectCells := func(versions, verdict []string, note string) []string {
		if hasVerdicts {
			versions = append(versions, verdict...)
		}
		if hasNotes {
			versions = append(versions, OneLine(note))
		}
		return versions
	}
	for _, s := range services.Rows {
		if services.IsGoingBack && s.IsChanged {
			s.From, s.To = s.To, s.From
		}
		versions := []string{OneLine(s.Name), OneLine(cmp.Or(s.From, "-")), OneLine(cmp.Or(s.To, "-"))}
		verdict := []string{fmt.Sprint(s.Calls), fmt.Sprint(s.Failed), cmp.Or(string(s.Verdict), "-")}
		rows = append(rows, selectCells(versions, verdict, s.Note.String()))
	}
	return selectCells([]string{"service", "from", "to"}, []string{"calls", "failed", "verdict"}, "note"), rows
}
