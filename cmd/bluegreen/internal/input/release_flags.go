package input

import (
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
)

// ReleaseFlags has the flags that give a plan file its versions and its name.
type ReleaseFlags struct {
	set           *pflag.FlagSet
	versions      []string
	name          string
	allowsAborted bool
}

// AddReleaseFlags adds --set, --release and --allow-aborted.
func AddReleaseFlags(set *pflag.FlagSet) *ReleaseFlags {
	f := &ReleaseFlags{set: set}
	set.StringArrayVar(&f.versions, "set", nil, "version of a service, as SERVICE=VERSION, in every stage; repeat it for more services")
	set.StringVar(&f.name, "release", "", "name of the release (default: with --set, it follows from the versions)")
	set.BoolVar(&f.allowsAborted, "allow-aborted", false, "with --set: release a version again although a gate has aborted it")
	return f
}

// ReadStages reads a plan file, sets the versions and the name of the flags, and calls [SelectStages].
func (f *ReleaseFlags) ReadStages(out *printer.Printer, file, selected string) ([]*Stage, error) {
	versions, err := parseVersions(f.versions)
	if err != nil {
		return nil, err
	}
	if f.set.Changed("release") && f.name == "" {
		return nil, exit.Usagef("--release is empty; give a name, or leave the flag out")
	}
	text, err := ReadYAML(out, file)
	if err != nil {
		return nil, err
	}
	if len(versions) > 0 || f.name != "" {
		if text, err = plan.SetVersions(text, versions, f.name); err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
	}
	p, err := plan.Parse(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	stages, err := SelectStages(text, p, selected)
	job := release.Job{File: file, Stage: selected, Name: f.name, AllowsAborted: f.allowsAborted}
	if len(versions) > 0 {
		job.Versions = versions
	}
	for _, s := range stages {
		s.Job = job
	}
	return stages, err
}

// parseVersions parses the values of --set. Commas separate several services in one value.
func parseVersions(values []string) (map[string]string, error) {
	versions := map[string]string{}
	for _, value := range values {
		for item := range strings.SplitSeq(value, ",") {
			service, version, isPair := strings.Cut(item, "=")
			switch service, version = strings.TrimSpace(service), strings.TrimSpace(version); {
			case !isPair || service == "":
				return nil, exit.Usagef("--set %q: want SERVICE=VERSION, such as order=2.4.1", value)
			case version == "":
				return nil, exit.Usagef("--set %q: the version of %s is empty; if it comes from a variable, check that the variable is set", value, service)
			case versions[service] != "" && versions[service] != version:
				return nil, exit.Usagef("--set gives %s the versions %q and %q; keep one", service, versions[service], version)
			}
			versions[service] = version
		}
	}
	return versions, nil
}
