// Package selfreport has the sections of a report that each service sends, however it has started the SDK.
package selfreport

import (
	"runtime/debug"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/process/libversion"
	"github.com/bluegreen-go/bluegreen/internal/report/buildid"
	"github.com/bluegreen-go/bluegreen/internal/report/environments"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
)

// Section is a section of a report that never changes.
type Section struct {
	Name  string
	value any
}

// Value returns the content.
func (s Section) Value() any { return s.value }

// Sections returns the sections that this process has.
func Sections() (all []Section) {
	if losses := libversion.Losses(); len(losses) > 0 {
		all = append(all, Section{libversion.Section, losses})
	}
	if program := ownProgram(); program != "" {
		all = append(all, Section{inventory.ProgramSection, program})
	}
	if shared := value.Split(value.Getenv(environments.Env), ",，"); len(shared) > 0 {
		all = append(all, Section{environments.Section, shared})
	}
	return all
}

// ownProgram returns the ID of the program. A test binary has none, because it plays many programs.
func ownProgram() inventory.Program {
	if build, _ := debug.ReadBuildInfo(); build != nil && strings.HasSuffix(build.Path, ".test") {
		return ""
	}
	return inventory.Program(buildid.Own())
}
