package timeline

import (
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	noteWrongVersion = message.Declare("timeline.service.wrong-version", "has started on %s with version %q, not %q")
	textOfService    = message.Declare("timeline.service.about", "%s %s")
)

// wrongVersions returns a note for each late service that the present deployment has started with a version which the
// release does not know.
func wrongVersions(rec *record.Record, late []string, reports []sdk.Report) map[string]message.Message {
	if len(late) == 0 {
		return nil
	}
	notes, color := map[string]message.Message{}, rec.Step().Color
	for _, m := range fleet.ListProcesses(reports) {
		id := m.Report.Identity
		if id.Color != color || id.Lane != "" || !slices.Contains(late, id.Service) || id.Start.Before(rec.StartTime()) {
			continue
		}
		c := rec.ChangeOf(id.Service)
		replaced, wasChanged := rec.Facts.Inherited.Changes[id.Service]
		isKnown := id.Version == c.From || id.Version == c.To || wasChanged && id.Version == replaced.To
		if !isKnown {
			notes[id.Service] = noteWrongVersion.New(message.Color(color), id.Version, c.Version(rec.Code.Of(color).Wants))
		}
	}
	return notes
}

// DescribeWrongVersions names the services that the present deployment has started with another version than the wanted
// one. It returns the zero message if there are none.
func DescribeWrongVersions(rec *record.Record, reports []sdk.Report) message.Message {
	return joinNotes(wrongVersions(rec, lateServices(rec, reports), reports))
}

func joinNotes(notes map[string]message.Message) message.Message {
	var parts []message.Message
	for _, service := range slices.Sorted(maps.Keys(notes)) {
		parts = append(parts, textOfService.New(service, notes[service]))
	}
	return message.Join(parts...)
}
