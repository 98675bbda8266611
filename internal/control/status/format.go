package status

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Versions returns the versions of a colour's processes, with the number of processes of each
// version.
func Versions(all []store.Process, color sdk.Color) string {
	count := map[string]int{}
	for _, p := range all {
		if p.Color == color {
			count[cmp.Or(p.Version, "-")]++
		}
	}
	var parts []string
	for _, v := range slices.Sorted(maps.Keys(count)) {
		parts = append(parts, fmt.Sprintf("%s ×%d", v, count[v]))
	}
	return strings.Join(parts, ", ")
}

// RunningVersions names the version of each service that reports one, as in "order 2.4, stock 1.9 and 1.10".
func RunningVersions(st *store.Status) string {
	byService := map[string]*store.Status{}
	for _, p := range st.Processes {
		byService[p.Service] = cmp.Or(byService[p.Service], &store.Status{})
		byService[p.Service].Processes = append(byService[p.Service].Processes, p)
	}
	var parts []string
	for _, service := range slices.Sorted(maps.Keys(byService)) {
		if versions := record.Without(record.RunningVersions(byService[service], service, sdk.Colors[:]...), []string{""}); len(versions) > 0 {
			parts = append(parts, service+" "+strings.Join(versions, " and "))
		}
	}
	return strings.Join(parts, ", ")
}

// Line returns the text of an error in one line.
func Line(err error) string { return strings.Join(strings.Fields(err.Error()), " ") }

// Count returns a number of processes as text.
func Count(n int) string {
	if n == 1 {
		return "1 process"
	}
	return fmt.Sprintf("%d processes", n)
}

// InZone returns a text with each result of [message.Stamp] in a time zone, as in "2026-11-21 21:03:43 +08:00". The flags of
// the command accept that form.
func InZone(text string, zone *time.Location) string {
	return message.ReplaceStamps(text, func(t time.Time) string {
		if _, offset := t.In(zone).Zone(); offset == 0 {
			return message.Stamp(t)
		}
		return t.In(zone).Format(time.DateTime + " -07:00")
	})
}
