package cli

import (
	"cmp"
	"runtime/debug"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
)

func versionCommands(g *session.Globals) []*cobra.Command {
	return []*cobra.Command{{
		Use: "version", Short: "Print the version", Example: "bluegreen version -o json", Args: usage.ExactArgs(),
		RunE: func(*cobra.Command, []string) error { return printVersion(g.Out) },
	}}
}

func printVersion(out *printer.Printer) error {
	version, revision, goVersion := "(devel)", "", ""
	if info, ok := debug.ReadBuildInfo(); ok {
		version, goVersion = cmp.Or(info.Main.Version, version), info.GoVersion
		for _, s := range info.Settings {
			if s.Key == "vcs.revision" {
				revision = s.Value
			}
		}
	}
	if out.IsStructured() {
		return out.Encode(map[string]string{"version": version, "revision": revision, "go": goVersion})
	}
	out.Printf("bluegreen %s %s %s\n", version, printer.DashIfEmpty(revision), goVersion)
	return nil
}
