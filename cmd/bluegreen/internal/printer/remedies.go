package printer

import (
	"fmt"
	"strings"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/control/view"
)

// remedies says what an operator can do about each kind of blocker.
var remedies = map[store.BlockerKind]string{
	store.Missing:      `make sure that the process is dead, then run "bluegreen agent dead CHANNEL BOOT --reason TEXT"`,
	store.Short:        "read the log of the service to see why it does not start; if fewer processes are enough, set replicas",
	store.Behind:       "check the connection of the process to Nacos",
	store.Blind:        "remove the cause that the process names; if it names a colour, check that this colour is running and registered",
	store.Differs:      `run "bluegreen repair CHANNEL"`,
	store.Busy:         "wait for these requests, or end the named stream",
	store.Started:      "find the caller that still sends requests to this colour, and give its client the SDK",
	store.Unreadable:   "check Nacos, the permissions of this command, and --replicas-hook",
	store.Uncoloured:   "restart the process with BLUE_GREEN_COLOR",
	store.Undrained:    "wait for the named consumer group or job, or read the log of the process",
	store.Silent:       "update the SDK of the service",
	store.Unreported:   "add the SDK to these instances, restore their connection to Nacos, or check their BLUE_GREEN_NACOS_NAMESPACE",
	store.Unregistered: "check --registry, --registry-namespace and --registry-group",
	store.Outdated:     "check that the deployment restarts this process with the right version, or stop it",
	store.Cold:         "wait; if this does not end, a process restarts again and again",
	store.Unlisted:     "restore the connection of these processes to Nacos, and do not restart them or their callers",
	store.Bypassed:     "start these processes, enable them in the Nacos console, or restore their connection to Nacos",
	store.Down:         `start or repair the processes, or run "bluegreen rollback CHANNEL"`,
}

// maxExplainedBlockers is the number of blockers of one kind that a report names.
const maxExplainedBlockers = 3

// explainBlockers returns lines with the first blockers of each kind, and their remedy.
func explainBlockers(channel string, blockers []store.Blocker) string {
	var kinds []store.BlockerKind
	byKind := map[store.BlockerKind][]store.Blocker{}
	for _, b := range blockers {
		if byKind[b.Kind] = append(byKind[b.Kind], b); len(byKind[b.Kind]) == 1 {
			kinds = append(kinds, b.Kind)
		}
	}
	var text strings.Builder
	for _, kind := range kinds {
		all := byKind[kind]
		for _, b := range all[:min(len(all), maxExplainedBlockers)] {
			fmt.Fprintln(&text, view.OneLine(b.String()))
		}
		if more := len(all) - maxExplainedBlockers; more > 0 {
			fmt.Fprintf(&text, "and %d more\n", more)
		}
		fmt.Fprintln(&text, "  remedy:", remedyFor(channel, all[0]))
	}
	return text.String()
}
