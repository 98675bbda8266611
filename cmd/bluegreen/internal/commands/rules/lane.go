package rules

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/input"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/migration"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/coverage"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func newLaneCommand(g *session.Globals) *cobra.Command {
	cmd := usage.NewParentCommand("lane", "Preview a version for testers or one tenant, without a release",
		newLaneSetCommand(g), newLaneListCommand(g), newLaneEndCommand(g), newLaneHeaderCommand(g))
	cmd.Long = `A lane has its own versions of some services, for example to preview a feature. Deploy only
these services, with BLUE_GREEN_LANE set to the name of the lane. Requests in the lane
reach them, and the usual instances of all other services. A lane blocks no release.
docs/preview.md is the guide.`
	return cmd
}

func newLaneSetCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var l sdk.Lane
	var attributes []string
	var conditionFile string
	var isNew bool
	var f migration.Flags
	cmd := &cobra.Command{
		Use: "set LANE SERVICE...", Short: "Open or change a lane",
		Long: `This command opens a lane for the services that are deployed in it, or changes an open lane.
Requests enter the lane by their attributes: --for user=ann,bob, or conditions from a file. They
also enter it if they start in a process of the lane, or by the header of "bluegreen lane header".

Each call replaces the services and the conditions. To take a user out at once, repeat the
command without that user.

From now on, processes of the lane also consume its RocketMQ messages.`,
		Example: "bluegreen lane set coupons order payment --for user=ann,bob",
		Args:    usage.RequireFirstArg("LANE", 1+maxServiceArguments),
		RunE: func(cmd *cobra.Command, args []string) error {
			f.IsBrief = !client.IsDryRun
			l.Services = value.Names(strings.Join(args[1:], " "))
			var err error
			if l.When, err = readLaneConditions(g.Out, attributes, conditionFile); err != nil {
				return err
			}
			return client.WithStore(cmd.Context(), func(s *store.Store, c *connect.Connection) error {
				ix, err := s.Index(cmd.Context())
				if err != nil {
					return err
				}
				if !isNew {
					if err := checkServiceNameTypos(cmd.Context(), s, ix, args[0], l.Services); err != nil {
						return err
					}
				}
				reports, err := s.Agents(cmd.Context())
				if err == nil {
					err = handover.CheckLane(reports, args[0], l.Services...)
				}
				if err != nil {
					return migration.WithExitCode(err)
				}
				unknown, err := s.SetLane(cmd.Context(), args[0], l)
				session.WarnAboutUnknownServices(cmd.Context(), g.Out, s, "lane "+args[0], unknown...)
				if err != nil {
					return err
				}
				for _, leak := range coverage.FindLaneLeaks(l.Services, reports, time.Now()) {
					g.Out.Logf("warning: lane %s: %s (%s)\n", args[0], leak.Text, leak.Remedy)
				}
				if err := migration.SyncLaneGroups(cmd.Context(), client, s, c, &f); err != nil {
					g.Out.Logf("%s\nits messages may still go to processes outside the lane; to complete the setup, run bluegreen mq lanes\n", describeOpenLane(args[0], l, ix, client.IsDryRun))
					return err
				}
				if g.Out.IsStructured() {
					return g.Out.Encode(map[string]any{"lane": args[0], "services": l.Services})
				}
				g.Out.Printf("%s\n", describeOpenLane(args[0], l, ix, client.IsDryRun))
				return nil
			})
		},
	}
	cmd.Flags().StringVar(&l.Parent, "parent", "", "parent lane, which serves the services that this lane does not have")
	cmd.Flags().StringArrayVar(&attributes, "for", nil, "condition for requests to enter the lane: attribute=value[,value]; if repeated, all conditions must match")
	cmd.Flags().StringVar(&conditionFile, "when", "", "file with conditions, in the format of gray rules")
	cmd.Flags().BoolVar(&isNew, "new-service", false, "accept an unknown service whose name is similar to a known one")
	f.AddBrokerFlags(cmd.Flags())
	f.AddTimeoutFlag(cmd.Flags())
	return client.Bind(cmd, session.WriteFlags|session.FlagDryRun)
}

// describeOpenLane says in one line that a lane is open, and which requests enter it.
func describeOpenLane(name string, l sdk.Lane, ix *sdk.Index, isDryRun bool) string {
	var conditions, ways []string
	for _, c := range l.When {
		conditions = append(conditions, c.String())
	}
	if len(conditions) > 0 {
		ways = append(ways, "with "+strings.Join(conditions, " and "))
	}
	if header := ix.Settings.LaneHeader; header != "" {
		ways = append(ways, fmt.Sprintf("with the header %s: %s", header, name))
	}
	state, requests := "is open", "only for requests that begin in its processes"
	if len(ways) > 0 {
		requests = "for requests " + strings.Join(ways, ", or ")
	}
	if isDryRun {
		state = "would be open"
	}
	return fmt.Sprintf("lane %s (%s) %s %s", name, strings.Join(l.Services, ", "), state, requests)
}

// readLaneConditions returns the conditions from --for and from the file of --when.
func readLaneConditions(out *printer.Printer, attributes []string, file string) (conditions []condition.Condition, err error) {
	for _, item := range attributes {
		name, list, _ := strings.Cut(item, "=")
		name, values := strings.TrimSpace(name), value.List(list)
		if name == "" || len(values) == 0 {
			return nil, exit.Usagef("--for %q: want attribute=value[,value]", item)
		}
		conditions = append(conditions, condition.Condition{Attribute: name, In: values})
	}
	if file == "" {
		return conditions, nil
	}
	text, err := input.ReadYAML(out, file)
	if err != nil {
		return nil, err
	}
	fromFile, err := store.ParseConditions(text)
	if err != nil {
		return nil, exit.Usagef("%s: %w", file, err)
	}
	return append(conditions, fromFile...), nil
}

// checkServiceNameTypos refuses a service that is unknown but similar to a known one. Other unknown
// services are accepted, because a feature may add a service after its lane is open.
func checkServiceNameTypos(ctx context.Context, s *store.Store, ix *sdk.Index, lane string, services []string) error {
	known, err := s.KnownServices(ctx)
	if err != nil {
		return err
	}
	for _, name := range services {
		if slices.Contains(known, name) || slices.Contains(ix.Lanes[lane].Services, name) {
			continue
		}
		if meant := value.Meant(name, known...); !meant.IsZero() {
			return exit.Usagef("lane %s: service %q is in no channel and has no process%s If it is a new service, add --new-service", lane, name, meant)
		}
	}
	return nil
}

// maxServiceArguments limits the number of arguments, not the size of a lane.
const maxServiceArguments = 256

func newLaneListCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	return client.Bind(&cobra.Command{
		Use: "list", Short: "List the lanes, their processes, and the requests and failures of each",
		Long: `This command lists the lanes and their processes. Each process counts the calls, messages and runs
of jobs that it has handled since its start. It reports new counts about every 10 seconds.`,
		Example: "bluegreen lane list",
		Args:    usage.ExactArgs(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			return client.WithStore(cmd.Context(), func(s *store.Store, _ *connect.Connection) error {
				lanes, err := s.Lanes(cmd.Context())
				if err != nil {
					return err
				}
				if g.Out.IsStructured() {
					return g.Out.Encode(lanes)
				}
				for i := range lanes {
					printLane(g.Out, &lanes[i])
				}
				return nil
			})
		},
	}, session.ReadOnlyFlags)
}

func printLane(out *printer.Printer, l *store.LaneView) {
	state := strings.Join(l.Services, ", ")
	switch {
	case len(l.Services) == 0:
		state = "there is no such lane; these processes receive no lane requests"
	case l.Closing:
		state += "; closing"
	}
	if l.Parent != "" {
		state += "; other services from lane " + l.Parent
	}
	out.Printf("%s: %s\n", l.Name, state)
	for _, q := range l.When {
		out.Printf("  entry condition: %s\n", q)
	}
	for _, p := range l.Processes {
		note := ""
		if p.Unnamed && len(l.Services) > 0 {
			note = "  the lane does not list this service"
		}
		counts := "its SDK does not count requests"
		if p.Counts != nil {
			counts = fmt.Sprintf("requests %d, failures %d", p.Counts.Requests, p.Counts.Failures)
		}
		out.Printf("  %s %s  %s%s\n", p, printer.DashIfEmpty(p.Version), counts, note)
	}
	if len(l.Missing) > 0 && !l.Closing {
		out.Printf("  no process yet: %s\n", strings.Join(l.Missing, ", "))
	}
	if len(l.InFlight) > 0 {
		out.Printf("  requests in flight: %s\n", strings.Join(l.InFlight, ", "))
	}
}

func newLaneEndCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var f migration.Flags
	cmd := &cobra.Command{
		Use: "end LANE", Short: "Close a lane, wait until it is empty, and delete it",
		Long: `This command closes the lane to new requests. It waits for the in-flight requests, and until
the consumer groups of the lane have handled their messages; it then deletes the groups.
After that it asks you to stop the processes of the lane, waits until they have exited, and deletes
the lane.

If the command times out, run it again. Delayed messages can take hours.`,
		Example: "bluegreen lane end coupons",
		Args:    usage.ExactArgs("LANE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			f.Timeout, f.MaxSendDelay = client.WaitFlags.Timeout, client.WaitFlags.SettleTime
			return client.WithStore(cmd.Context(), func(s *store.Store, c *connect.Connection) error {
				if err := s.CloseLane(cmd.Context(), args[0]); err != nil {
					return err
				}
				if err := migration.SyncLaneGroups(cmd.Context(), client, s, c, &f, args[0]); err != nil {
					return err
				}
				g.Out.Logf("lane %s has no more requests in flight; stop its processes\n", args[0])
				client.Activity.Set("waiting for the processes of the lane to stop", 0)
				err := s.RemoveLane(cmd.Context(), args[0])
				if err == nil && !g.Out.IsStructured() {
					g.Out.Printf("lane %s is deleted\n", args[0])
				}
				return g.Out.EncodeIfStructured(map[string]any{"lane": args[0], "deleted": true}, err)
			})
		},
	}
	f.AddBrokerFlags(cmd.Flags())
	f.AddDeadLettersFlag(cmd.Flags())
	return client.Bind(cmd, session.WriteFlags|session.FlagTimeout|session.FlagPoll|session.FlagSettle)
}

func newLaneHeaderCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	return client.Bind(&cobra.Command{
		Use: "header [NAME]", Short: "Set or remove the header that selects a lane",
		Long: `This command sets the HTTP header by which new requests select a lane. Processes also send it
with outgoing requests, for proxies that route by it, such as Envoy. Any caller that can set the
header can select a lane. Without a name the command removes the header.`,
		Example: "bluegreen lane header x-lane",
		Args:    usage.AtMostArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return client.WithStore(cmd.Context(), func(s *store.Store, _ *connect.Connection) error {
				header := strings.Join(args, "")
				return g.Out.EncodeIfStructured(map[string]any{"header": header}, s.SetLaneHeader(cmd.Context(), header))
			})
		},
	}, session.WriteFlags|session.FlagDryRun)
}
