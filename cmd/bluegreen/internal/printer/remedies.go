package printer

import (
	"fmt"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store/certificate"
)

// remedies says what an operator can do about each kind of blocker.
var remedies = map[fleet.BlockerKind]string{
	fleet.KindMissing:            `make sure that the process is dead, then run "bluegreen agent dead CHANNEL BOOT --reason TEXT"`,
	fleet.KindShort:              "read the log of the service to see why it does not start; if fewer processes are enough, set replicas",
	fleet.KindBehind:             "check the connection of the process to Nacos",
	fleet.KindBlind:              "remove the cause that the process names; if it names a colour, check that this colour is running and registered",
	fleet.KindDiffers:            `run "bluegreen repair CHANNEL"`,
	fleet.KindBusy:               "wait for these requests, or end the named stream",
	certificate.KindStarted:      "find the caller that still sends requests to this colour, and give its client the SDK",
	fleet.KindUnreadable:         "check Nacos, the permissions of this command, and --replicas-hook",
	fleet.KindUncoloured:         "restart the process with BLUE_GREEN_COLOR",
	certificate.KindUndrained:    "wait for the named consumer group or job, or read the log of the process",
	certificate.KindSilent:       "update the SDK of the service",
	certificate.KindUnreported:   "add the SDK to these instances, restore their connection to Nacos, or check their BLUE_GREEN_NACOS_NAMESPACE",
	certificate.KindUnregistered: "check --registry, --registry-namespace and --registry-group",
	fleet.KindOutdated:           "check that the deployment restarts this process with the right version, or stop it",
	fleet.KindCold:               "wait; if this does not end, a process restarts again and again",
	fleet.KindUnlisted:           "restore the connection of these processes to Nacos, and do not restart them or their callers",
	fleet.KindBypassed:           "start these processes, enable them in the Nacos console, or restore their connection to Nacos",
	fleet.KindDown:               `start or repair the processes, or run "bluegreen rollback CHANNEL"`,
}

// maxExplainedBlockers is the number of blockers of one kind that a report names.
const maxExplainedBlockers = 3

// explainBlockers returns lines with the first blockers of each kind, and their remedy.
func explainBlockers(channel string, blockers []fleet.Blocker) string {
	var kinds []fleet.BlockerKind
	byKind := map[fleet.BlockerKind][]fleet.Blocker{}
	for _, b := range blockers {
		if byKind[b.Kind] = append(byKind[b.Kind], b); len(byKind[b.Kind]) == 1 {
			kinds = append(kinds, b.Kind)
		}
	}
	var text strings.Builder
	for _, kind := range kinds {
		all := byKind[kind]
		for _, b := range all[:min(len(all), maxExplainedBlockers)] {
			fmt.Fprintln(&text, status.OneLine(b.String()))
		}
		if more := len(all) - maxExplainedBlockers; more > 0 {
			fmt.Fprintf(&text, "and %d more\n", more)
		}
		fmt.Fprintln(&text, "  remedy:", remedyFor(channel, all[0]))
	}
	return text.String()
}
