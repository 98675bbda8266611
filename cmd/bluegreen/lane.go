package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/mq/handover"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func (a *app) laneCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "lane", Short: "Run other versions of some services for selected requests", Args: only,
		Long: `A lane has its own versions of some services, for example to test a feature. Deploy only
these services, with BLUE_GREEN_LANE set to the name of the lane. Requests in the lane
reach them, and the usual instances of all other services.`,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(a.laneSetCommand(), a.laneListCommand(), a.laneEndCommand(), a.laneHeaderCommand())
	return cmd
}

func (a *app) laneSetCommand() *cobra.Command {
	var l sdk.Lane
	var who []string
	var when string
	var isNew bool
	var f laneFlags
	set := &cobra.Command{
		Use: "set LANE SERVICE...", Short: "Open or change a lane",
		Long: `Set opens a lane for the services that are deployed in it, or changes an open lane. Requests
enter the lane by the header of "bluegreen lane header", if they start in a process of the
lane, or by their attributes: --for user=ann,bob, or conditions from a file.

From now on, processes of the lane also consume its RocketMQ messages.`,
		Args: oneOr("LANE", 1+maxLaneServices),
		RunE: func(cmd *cobra.Command, args []string) error {
			l.Services = value.Names(strings.Join(args[1:], " "))
			for _, one := range who {
				name, list, _ := strings.Cut(one, "=")
				name, values := strings.TrimSpace(name), value.List(list)
				if name == "" || len(values) == 0 {
					return usagef("--for %q: want attribute=value[,value]", one)
				}
				l.When = append(l.When, sdk.Condition{Attribute: name, In: values})
			}
			if when != "" {
				text, err := a.readText(when)
				if err != nil {
					return err
				}
				more, err := store.ParseConditions(text)
				if err != nil {
					return usageError{fmt.Errorf("%s: %w", when, err)}
				}
				l.When = append(l.When, more...)
			}
			return a.withStore(cmd.Context(), func(s *store.Store, c *Connection) error {
				if !isNew {
					if err := checkLaneSpelling(cmd.Context(), s, args[0], l.Services); err != nil {
						return err
					}
				}
				reports, err := s.Agents(cmd.Context())
				if err == nil {
					err = handover.CheckLane(reports, args[0], l.Services...)
				}
				if err != nil {
					return notHandedOver(err)
				}
				unknown, err := s.SetLane(cmd.Context(), args[0], l)
				a.warnUnknown(cmd.Context(), s, "lane "+args[0], unknown...)
				if err != nil {
					return err
				}
				err = a.laneMessages(cmd.Context(), s, c, &f)
				if err != nil {
					fmt.Fprintf(a.streams.Err, "lane %s is open, but others may have its messages still: bluegreen mq lanes goes on\n", args[0])
				}
				return a.confirm(map[string]any{"lane": args[0], "services": l.Services}, err)
			})
		},
	}
	set.Flags().StringVar(&l.Parent, "parent", "", "lane that serves requests for services missing in this one")
	set.Flags().StringArrayVar(&who, "for", nil, "requests that enter: attribute=value[,value]; several conditions must all match")
	set.Flags().StringVar(&when, "when", "", "file with conditions, in the format of gray rules")
	set.Flags().BoolVar(&isNew, "new-service", false, "accept an unknown service whose name is similar to a known one")
	f.define(set.Flags())
	return set
}

// checkLaneSpelling refuses a service that is unknown but similar to a known one. Other unknown
// services are accepted, because a feature may add a service after its lane is open.
func checkLaneSpelling(ctx context.Context, s *store.Store, lane string, services []string) error {
	known, err := s.KnownServices(ctx)
	ix, indexErr := s.Index(ctx)
	if err := errors.Join(err, indexErr); err != nil {
		return err
	}
	for _, name := range services {
		if slices.Contains(known, name) || slices.Contains(ix.Lanes[lane].Services, name) {
			continue
		}
		if meant := value.Meant(name, known...); meant != "" {
			return usagef("lane %s: %q is in no channel and has no process%s If it is a new service, add --new-service", lane, name, meant)
		}
	}
	return nil
}

// maxLaneServices limits the number of arguments, not the size of a lane.
const maxLaneServices = 256

func (a *app) laneListCommand() *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List the lanes and their processes", Args: only,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return a.withStore(cmd.Context(), func(s *store.Store, _ *Connection) error {
				lanes, err := s.Lanes(cmd.Context())
				if err != nil {
					return err
				}
				if a.machine() {
					return a.value(lanes)
				}
				for i := range lanes {
					a.showLane(&lanes[i])
				}
				return nil
			})
		},
	}
}

func (a *app) showLane(l *store.LaneView) {
	state := strings.Join(l.Services, ", ")
	switch {
	case len(l.Services) == 0:
		state = "there is no such lane; these processes get no requests of it"
	case l.Closing:
		state += "; closing"
	}
	if l.Parent != "" {
		state += "; the rest from " + l.Parent
	}
	a.printf("%s: %s\n", l.Name, state)
	for _, q := range l.When {
		a.printf("  enters: %s\n", q)
	}
	for _, p := range l.Processes {
		note := ""
		if p.Unnamed && len(l.Services) > 0 {
			note = "  the lane does not name this service"
		}
		a.printf("  %s %s%s\n", p, dash(p.Version), note)
	}
	if len(l.Missing) > 0 && !l.Closing {
		a.printf("  no process yet: %s\n", strings.Join(l.Missing, ", "))
	}
	if len(l.InFlight) > 0 {
		a.printf("  requests under way: %s\n", strings.Join(l.InFlight, ", "))
	}
}

func (a *app) laneEndCommand() *cobra.Command {
	var f laneFlags
	end := &cobra.Command{
		Use: "end LANE", Short: "Close a lane, wait until it is empty, and delete it",
		Long: `End accepts no more requests into the lane. It waits for the in-flight requests, and until
the consumer groups of the lane have handled their messages; it then deletes the groups.
After that it asks you to stop the processes of the lane, waits for their end, and deletes
the lane.

If the command gives up, call it again. Delayed messages can take hours.`,
		Args: args("LANE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			f.timeout, f.settle = a.waits.timeout, a.waits.settle
			return a.withStore(cmd.Context(), func(s *store.Store, c *Connection) error {
				if err := s.CloseLane(cmd.Context(), args[0]); err != nil {
					return err
				}
				if err := a.laneMessages(cmd.Context(), s, c, &f, args[0]); err != nil {
					return err
				}
				fmt.Fprintf(a.streams.Err, "lane %s: no request is left in it; stop its processes\n", args[0])
				return a.confirm(map[string]any{"lane": args[0], "deleted": true}, s.RemoveLane(cmd.Context(), args[0]))
			})
		},
	}
	f.stepFlags.define(end.Flags())
	f.defineEnd(end.Flags())
	return a.waits.add(end)
}

func (a *app) laneHeaderCommand() *cobra.Command {
	return &cobra.Command{
		Use: "header [NAME]", Short: "Set or remove the header that selects a lane",
		Long: `Header sets the HTTP header by which new requests select a lane. Processes also send it with
outgoing requests, for proxies that route by it, such as Envoy. Any caller that can set the
header can select a lane. Without a name the command removes the header.`,
		Args: upTo(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.withStore(cmd.Context(), func(s *store.Store, _ *Connection) error {
				header := strings.Join(args, "")
				return a.confirm(map[string]any{"header": header}, s.SetLaneHeader(cmd.Context(), header))
			})
		},
	}
}
