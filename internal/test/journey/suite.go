// Package journey tests the product as a user meets it: the built command, services in processes of
// their own, the deployment script of the manual, and default gates. A row may shorten ramps and holds
// in its plan, and nothing else. The package imports no product code. It judges by what clients saw
// and by a ledger of messages and runs.
//
// Rows wait most of the time, so they run side by side; -parallel sets how many.
package journey

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
)

// Environment variables of the suite.
const (
	// EnvRows selects the rows: "all", or "short" for the selection of the build machine.
	EnvRows = "BLUEGREEN_JOURNEYS"
	// EnvPrograms names a folder that already has the programs bluegreen, service and systemctl.
	EnvPrograms = "BLUEGREEN_JOURNEY_PROGRAMS"
	// envLogs names a folder that keeps the files of each row.
	envLogs = "BLUEGREEN_JOURNEY_LOGS"
)

// Row is one journey.
type Row struct {
	Name string
	// Chain has the services of the channel. A gateway or nginx calls the first one, and each calls the next.
	// Faults are in the last one.
	Chain []script.Service
	// Steps is what the operator does. It begins with version v1 on both colours, under load.
	Steps func(*Journey)
	// IsShort means that the row belongs to the short selection.
	IsShort bool
}

// Servers has the addresses of servers that all rows share. If they are empty, each row runs
// `bluegreen dev`.
type Servers struct {
	Nacos, NameServer string
	// IsRegistryPublic means that services register in the namespace public, where all clients of Nacos
	// find them. Their names must then differ from those of other rows.
	IsRegistryPublic bool
}

// Run builds the programs and runs the rows as subtests: heavy ones one at a time, and then the others in parallel.
func Run(t *testing.T, servers Servers, rows []Row) { RunWithLogins(t, servers, nil, rows) }

// RunWithLogins is like [Run] for a Nacos that requires a login.
func RunWithLogins(t *testing.T, servers Servers, logins *Logins, rows []Row) {
	root := runGo(t, "list", "-m", "-f", "{{.Dir}}", "github.com/bluegreen-go/bluegreen")
	programs := os.Getenv(EnvPrograms)
	if programs == "" {
		programs = t.TempDir()
		for _, args := range BuildCommands(root, programs) {
			runGo(t, args...)
		}
	}
	for _, row := range rows {
		t.Run(row.Name, func(t *testing.T) {
			if !row.isHeavy() {
				t.Parallel()
			}
			m := newMachine(t, programs)
			m.must(os.Symlink(filepath.Join(root, "examples/systemd/deploy.sh"), m.path("deploy.sh")))
			if logins != nil {
				m.createUsers(logins, row.Chain)
			}
			m.must(os.Symlink(filepath.Join(root, "examples/pipeline"), m.path("pipeline")))
			for _, page := range []string{entryPage, previewPage, teamsPage} {
				m.must(os.Symlink(filepath.Join(root, "docs", page), m.path(page)))
			}
			if m.isCrowded = len(row.Chain) >= trainSize; m.isCrowded {
				row.Chain = m.withSmallerPrograms(root, row.Chain)
			}
			j := begin(m, servers, row.Chain)
			if j.has(script.Front) {
				j.steerNginx(root)
			}
			row.Steps(j)
			if row.Chain[len(row.Chain)-1].Oversight != script.PlainReceiver { // such work has no guarantees
				j.judge()
			}
		})
	}
}

// serviceModule is the folder of the service's module.
const serviceModule = "internal/test/journey/service"

// BuildCommands returns the arguments of the go commands that build the programs of the repository at root. The
// path of the folder for the programs must be absolute.
func BuildCommands(root, folder string) [][]string {
	build := func(module string, packages ...string) []string {
		return append([]string{"build", "-C", filepath.Join(root, module), "-buildvcs=false", "-ldflags=-s -w", "-o", folder + string(filepath.Separator)}, packages...)
	}
	return [][]string{build(".", "./cmd/bluegreen", "./internal/test/journey/systemctl"), build(serviceModule, ".")}
}

func runGo(t *testing.T, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", args...)
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go %s: %v", strings.Join(args, " "), err)
	}
	return strings.TrimSpace(string(out))
}
