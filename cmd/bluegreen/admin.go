package main

import (
	"fmt"
	"maps"
	"runtime/debug"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/control/lines"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/control/view"
)

func (a *app) lintCommand() *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use: "lint [FILE]", Short: "Check documents and processes, or a file, for problems",
		Long: `Lint checks all documents and processes. It finds documents that cannot be read or were
edited by hand, services that belong to two channels, processes that do not follow the
rules, drained colours that have started work, messages routed by the colours of another
channel, version sets with wrong rules, and releases that no process runs. It exits 7 if
there is a problem.

With a file, lint checks that file without Nacos and names the type that it recognized: a
release plan, gray rules, conditions of a lane, a document, a list of ids, tokens, traces
or recorded requests.`,
		Args: upTo(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 {
				if file != "" {
					return usagef("lint: %q and --file %q: want one file", args[0], file)
				}
				file = args[0]
			}
			if file != "" {
				kind, found, err := lintFile(file)
				if err != nil {
					return err
				}
				a.sayKind(file, kind)
				return a.findings(found)
			}
			return a.withStore(cmd.Context(), func(s *store.Store, c *Connection) error {
				found, err := s.Lint(cmd.Context())
				if err != nil {
					return err
				}
				ix, err := s.Index(cmd.Context())
				if err != nil {
					return err
				}
				reports, _ := c.Backend.Agents(cmd.Context()) // Lint has reported the error
				messages, err := lintMessages(cmd.Context(), s)
				if err != nil {
					return err
				}
				versions, err := lines.New(s).Lint(cmd.Context())
				if err != nil {
					return err
				}
				releases, err := lintReleases(cmd.Context(), s, slices.Sorted(maps.Keys(ix.Channels)))
				if err != nil {
					return err
				}
				return a.findings(slices.Concat(found, adviseJitter(ix.Settings, reports), messages, versions, releases))
			})
		},
	}
	cmd.Flags().StringVarP(&file, "file", "f", "", "the same as FILE")
	return cmd
}

func (a *app) findings(found []store.Finding) error {
	bad := 0
	for _, f := range found {
		if f.Severity == store.Problem {
			bad++
		}
		if !a.machine() {
			a.printf("%s\n", f)
		}
	}
	switch {
	case a.machine():
		if err := a.value(append([]store.Finding{}, found...)); err != nil {
			return err
		}
	case len(found) == 0:
		a.printf("nothing found\n")
	}
	if bad > 0 {
		return errFound
	}
	return nil
}

func (a *app) repairCommand() *cobra.Command {
	return a.waits.add(&cobra.Command{
		Use: "repair CHANNEL", Short: "Publish a channel's rules above every known revision",
		Long: `Repair fixes a channel after an old backup was restored, a document was deleted or edited
in the console. It publishes the document, or the last valid one of the history, with a
revision above all that processes, the index and the history know.

If Nacos has lost the history too, repair takes the rules from the running processes. It then
also brings back their other channels, the index and the consumer group migrations. With
--force, it prefers a stored document to their newer copy.`,
		Args: args("CHANNEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.move(cmd.Context(), func(s *store.Store) (store.Doc, error) { return s.Repair(cmd.Context(), args[0]) })
		},
	})
}

func (a *app) settingsCommand() *cobra.Command {
	var jitter time.Duration
	cmd := &cobra.Command{
		Use: "settings", Short: "Show or change settings that all processes share", Args: args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			return a.withStore(cmd.Context(), func(s *store.Store, c *Connection) error {
				if cmd.Flags().Changed("jitter-max") {
					if err := s.SetJitter(cmd.Context(), jitter); err != nil {
						return usageError{err}
					}
				}
				ix, err := s.Index(cmd.Context())
				if err != nil {
					return err
				}
				if a.machine() {
					return a.value(map[string]string{"jitterMax": ix.Settings.Jitter().String()})
				}
				reports, err := c.Backend.Agents(cmd.Context())
				if err != nil {
					return err
				}
				byRelease := ""
				if ix.Settings.JitterMax == nil {
					byRelease = fmt.Sprintf("  (a release sets its own by the number of processes: now %s for %d)", view.ReleaseJitter(ix.Settings, reports), len(reports))
				}
				a.printf("jitter-max  %s%s\n", ix.Settings.Jitter(), byRelease)
				for _, f := range adviseJitter(ix.Settings, reports) {
					fmt.Fprintln(a.streams.Err, f)
				}
				return nil
			})
		},
	}
	cmd.Flags().DurationVar(&jitter, "jitter-max", 0, "longest random delay before registry writes and reports")
	return cmd
}

func (a *app) versionCommand() *cobra.Command {
	return &cobra.Command{
		Use: "version", Short: "Print the version", Args: args(),
		RunE: func(*cobra.Command, []string) error {
			version, revision, goVersion := "(devel)", "", ""
			if info, ok := debug.ReadBuildInfo(); ok {
				goVersion = info.GoVersion
				if info.Main.Version != "" {
					version = info.Main.Version
				}
				for _, s := range info.Settings {
					if s.Key == "vcs.revision" {
						revision = s.Value
					}
				}
			}
			if a.machine() {
				return a.value(map[string]string{"version": version, "revision": revision, "go": goVersion})
			}
			a.printf("bluegreen %s %s %s\n", version, dash(revision), goVersion)
			return nil
		},
	}
}
