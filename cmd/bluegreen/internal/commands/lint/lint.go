// Package lint has the command that checks documents, processes and files for problems.
package lint

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/jobstatus"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/versionset"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// timeLimit bounds all reads. What is missing then becomes a finding.
const timeLimit = 2 * time.Minute

var errTimeLimit = fmt.Errorf("not read within the time limit of %s", timeLimit)

// Commands returns the commands of this group.
func Commands(g *session.Globals) []*cobra.Command {
	return []*cobra.Command{
		newLintCommand(g),
	}
}

func newLintCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var file string
	var brokers connect.BrokerFlags
	cmd := &cobra.Command{
		Use: "lint [FILE]", Short: "Check documents and processes, or a file, for problems",
		Long: `This command checks all documents and processes. It finds documents that cannot be read or were
edited by hand, services that belong to two channels, processes that do not follow the rules,
drained colours that have started work, messages routed by the colours of another channel,
version sets with wrong rules, releases that no process runs, overdue jobs, and a Nacos that
lacks what releases need. To test Nacos, it writes the document bluegreen.selftest if it has the
right. It exits 7 if there is a problem, or if it could not read everything within 2 minutes.

With a file, lint checks that file without Nacos and names the type that it recognized: a
release plan, gray rules, conditions of a lane, a document, a list of ids, tokens, traces or
recorded requests.`,
		Example: "bluegreen lint\nbluegreen lint release.yaml",
		Args:    usage.AtMostArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 {
				if file != "" {
					return exit.Usagef("lint: got both the argument %q and --file %q: want one file", args[0], file)
				}
				file = args[0]
			}
			if file != "" {
				kind, found, err := lintFile(file)
				if err != nil {
					return err
				}
				if kind != "" {
					g.Out.Logf("%s: %s\n", file, kind)
				}
				return printFindings(g.Out, found)
			}
			return client.WithStore(cmd.Context(), func(s *store.Store, conn *connect.Connection) error {
				ctx, cancel := context.WithTimeoutCause(cmd.Context(), timeLimit, errTimeLimit)
				defer cancel()
				s = s.Snapshot()
				client.WarnIfNoProcess(ctx, s)
				reports, _ := s.Agents(ctx) // Lint reports the error
				if origins := s.Coverage(ctx, &sdk.Channel{}, reports).Origins; !origins.IsZero() && !g.Out.IsStructured() {
					g.Out.Logf("%s\n", status.OneLine(origins.String()))
				}
				found, err := lintNacos(ctx, s.With(brokers.ConsumersWithoutSDKOptions()...), reports)
				if err != nil {
					return err
				}
				found = slices.Concat(found, lintOrphanedGroups(ctx, s, &brokers), lintJobs(ctx, client, conn))
				if err := context.Cause(cmd.Context()); err != nil {
					return err
				}
				return printFindings(g.Out, found)
			})
		},
	}
	brokers.DefineOptional(cmd.Flags())
	cmd.Flags().StringVarP(&file, "file", "f", "", "file to check, instead of the argument FILE")
	return client.Bind(cmd, session.ReadOnlyFlags)
}

// lintNacos checks all documents and processes.
func lintNacos(ctx context.Context, s *store.Store, reports []sdk.Report) ([]store.Finding, error) {
	found, err := s.Lint(ctx)
	if err != nil {
		return nil, err
	}
	ix, err := s.Index(ctx)
	if err != nil {
		return nil, err
	}
	messages, messagesErr := lintMessages(ctx, s)
	versions, versionsErr := versionset.New(s).Lint(ctx)
	return slices.Concat(found, printer.JitterAdvice(ix.Settings, reports), messages, unchecked("messages", messagesErr),
		versions, unchecked("version sets", versionsErr), lintReleases(ctx, s, slices.Sorted(maps.Keys(ix.Channels)))), nil
}

// unchecked returns a problem if err is not nil, so that an incomplete lint does not exit 0.
func unchecked(part string, err error) []store.Finding {
	if err == nil {
		return nil
	}
	return []store.Finding{{Code: "unread-document", Severity: store.SeverityProblem, Where: part, Text: "not checked: " + status.Line(err)}}
}

// lintJobs checks the jobs in their default group.
func lintJobs(ctx context.Context, client *session.Client, conn *connect.Connection) (found []store.Finding) {
	if err := client.WithJobs(conn, func(c jobstatus.Coordinator) { found = lintJobClaims(ctx, c) }); err != nil {
		return unchecked("jobs", err)
	}
	return found
}

// lintReleases returns a finding for each release that no process runs.
func lintReleases(ctx context.Context, s *store.Store, channels []string) []store.Finding {
	r, found := release.NewRunner(s), make([][]store.Finding, len(channels))
	store.ForEachChannel(len(channels), func(i int) {
		where := "channel " + channels[i]
		if _, err := s.Load(ctx, catalog.Release+channels[i]); err != nil {
			found[i] = unchecked("release of "+where, err)
			return
		}
		rec, err := r.Get(ctx, channels[i])
		if err == nil {
			err = r.Attended(ctx, rec)
		}
		if err != nil && !errors.Is(err, record.ErrNoRelease) {
			found[i] = []store.Finding{{Code: "no-runner", Severity: store.SeverityProblem, Where: where, Text: status.Line(err)}}
		}
	})
	return slices.Concat(found...)
}

func printFindings(out *printer.Printer, found []store.Finding) error {
	bad := 0
	for _, f := range found {
		if f.Severity == store.SeverityProblem {
			bad++
		}
		if !out.IsStructured() {
			out.Printf("%s\n", f)
		}
	}
	switch {
	case out.IsStructured():
		if err := out.Encode(append([]store.Finding{}, found...)); err != nil {
			return err
		}
	case len(found) == 0:
		out.Printf("no problems found\n")
	}
	if bad > 0 {
		return exit.ErrProblemsFound
	}
	return nil
}
