package printer

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
)

// WriteServices writes what a release does to each service. The unchanged services share one list.
func WriteServices(out io.Writer, services timeline.Services) {
	head, rows := status.ServiceTable(services)
	if len(rows) == 0 {
		return
	}
	for i := range head {
		head[i] = strings.ToUpper(head[i])
	}
	WriteTable(out, slices.Insert(rows, 0, head))
	writeList(out, "unchanged", strings.Join(services.Unchanged, ", "))
	for _, s := range services.Rows {
		writeList(out, "only failures in "+s.Name, s.Failing.String())
	}
	for _, s := range services.Rows {
		writeList(out, "not tried in "+s.Name, s.Untried.String())
	}
	WriteFact(out, "hint", services.Advice.String())
}

// writeList writes a label and a list, unless it is empty. People check such a list, so it continues on further lines.
func writeList(out io.Writer, label, list string) {
	if list == "" {
		return
	}
	lines := wrapWords(status.OneLine(label+": "+list), maxLineWidth-len(indent))
	fmt.Fprintln(out, strings.Join(lines, "\n"+indent))
}

// maxPlainRows is the number of services without trouble that a summary shows in its table.
const maxPlainRows = 5

// writeServicesBriefly is like [WriteServices], but many services without trouble share one line.
func writeServicesBriefly(out io.Writer, services timeline.Services) {
	var plain []string
	rest := slices.DeleteFunc(slices.Clone(services.Rows), func(s timeline.Service) bool {
		isPlain := !s.IsInTrouble && s.Note.IsZero() && s.Verdict != verdict.Untried && s.Untried.Count()+s.Failing.Count() == 0
		if isPlain {
			if services.IsGoingBack {
				s.To = s.From
			}
			plain = append(plain, strings.TrimSpace(s.Name+" "+s.To))
		}
		return isPlain
	})
	if len(plain) <= maxPlainRows {
		WriteServices(out, services)
		return
	}
	WriteServices(out, timeline.Services{Rows: rest, Advice: services.Advice, IsGoingBack: services.IsGoingBack})
	writeList(out, "changed, without a finding", strings.Join(plain, ", "))
	writeList(out, "unchanged", strings.Join(services.Unchanged, ", "))
}
