package comparison

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// reason explains why the working tree may differ from one of the other builds.
type reason struct {
	situation string // the first cell of its row in docs/linking.md, which says the rest
	reference build
	isRace    bool    // the other build differs only in some runs
	allows    outcome // the values that the working tree may have
}

// The reasons for differences from the plain program.
var (
	refusesSetting = &reason{
		situation: "`simplified`, or another `application.name` than in `bluegreen.Start`",
		reference: plain, allows: outcome{providerStart: ends, providerReadiness: neverReady, callerStart: ends, callerReadiness: neverReady, firstCall: fails},
	}
	needsNacosSettings = &reason{
		situation: "a gRPC or HTTP service has no address of Nacos, or a wrong password",
		reference: plain, allows: outcome{providerStart: ends, providerReadiness: neverReady, callerStart: ends, callerReadiness: neverReady, firstCall: fails},
	}
	needsNacosForItsColour = &reason{
		situation: "a dubbo-go provider has a colour, but no Nacos",
		reference: plain, allows: outcome{providerReadiness: neverReady},
	}
	isUnreadyWithoutLogin = &reason{
		situation: "a dubbo-go caller has a wrong password",
		reference: plain, allows: outcome{callerStart: runs, callerReadiness: neverReady},
	}
	runsWithoutLogin = &reason{
		situation: "a dubbo-go caller has no login, but Nacos needs one",
		reference: plain, allows: outcome{callerStart: runs, callerReadiness: ready},
	}
	needsLoginInVariables = &reason{
		situation: "`BLUE_GREEN_NACOS_ADDR` is set, but only dubbo-go has the login",
		reference: plain, allows: outcome{availability: afterTimeout},
	}
	outlastsOutage = &reason{
		situation: "Nacos is down at the start of a dubbo-go process",
		reference: plain, allows: outcome{providerStart: runs, providerReadiness: ready, callerStart: runs, callerReadiness: ready, firstCall: failsAtFirst},
	}
	usesOtherRegistry = &reason{
		situation: "one of two registries is down at the start of a caller",
		reference: plain, allows: outcome{callerStart: runs, callerReadiness: ready, firstCall: succeeds},
	}
	waitsForRules = &reason{
		situation: "Nacos is down at the start of a gRPC or HTTP service",
		reference: plain, allows: outcome{firstCall: isLate},
	}
	needsOwnPort = &reason{
		situation: "the port of a dubbo-go provider is in use",
		reference: plain, allows: outcome{providerReadiness: neverReady, registrations: ""},
	}
	handlesSignal = &reason{
		situation: "SIGTERM with `internal-signal: false`",
		reference: plain, allows: outcome{providerStop: exits, callerStop: exits, callAtStop: succeeds},
	}
	stopsLocalAtOnce = &reason{
		situation: "SIGTERM for a dubbo-go provider with `BLUE_GREEN_LOCAL`",
		reference: plain, allows: outcome{callAtStop: fails},
	}
	failsToDeregister = &reason{
		situation: "Nacos is down at the stop of a provider",
		reference: plain, allows: outcome{providerStop: "exit status 1"},
	}
)

// The reasons for differences from the last release.
var (
	acceptsClientName = &reason{
		situation: "a registry of dubbo-go has the parameter `remote-client-name`",
		reference: released, allows: outcome{providerStart: runs, providerReadiness: ready, callerStart: runs, callerReadiness: ready, firstCall: succeeds},
	}
	endsWithoutPanic = &reason{
		situation: "the registry of a dubbo-go caller has an invalid port",
		reference: released, allows: outcome{callerStart: ends},
	}
)

// tools/docs checks that the Chinese page has as many rows.
func TestManualListsEachReason(t *testing.T) {
	page, err := os.ReadFile(filepath.Join(repositoryRoot, "docs/linking.md"))
	if err != nil {
		t.Fatal(err)
	}
	for reference, header := range map[build]string{plain: "| situation | without the SDK |", released: "| situation | the previous version |"} {
		var used []string
		for _, r := range allRows() {
			for _, why := range r.reasons {
				if why.reference == reference && !slices.Contains(used, why.situation) {
					used = append(used, why.situation)
				}
			}
		}
		listed := firstColumn(string(page), header)
		for _, situation := range used {
			if !slices.Contains(listed, situation) {
				t.Errorf("docs/linking.md: the table %q lacks the row %q", header, situation)
			}
		}
		for _, situation := range listed {
			if !slices.Contains(used, situation) {
				t.Errorf("docs/linking.md: the table %q lists %q, but no row of the comparison has that reason", header, situation)
			}
		}
	}
}

// firstColumn returns the first cells of the Markdown table whose header begins with a text.
func firstColumn(page, header string) (cells []string) {
	_, table, _ := strings.Cut(page, "\n"+header)
	table, _, _ = strings.Cut(table, "\n\n")
	for line := range strings.Lines(table) {
		if rest, isRow := strings.CutPrefix(line, "| "); isRow {
			cell, _, _ := strings.Cut(rest, " |")
			cells = append(cells, cell)
		}
	}
	return cells
}
