package messages

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func printSubscriptions(out *printer.Printer, all []handover.Status) error {
	switch {
	case out.IsStructured():
		return out.Encode(append([]handover.Status{}, all...))
	case len(all) == 0:
		out.Printf("no process of the channel's services consumes messages\n")
	default:
		writeSubscriptions(out.Stdout, all)
	}
	return nil
}

func writeSubscriptions(out io.Writer, all []handover.Status) {
	asked := slices.ContainsFunc(all, func(s handover.Status) bool { return len(s.Groups) > 0 })
	head := []string{"SERVICE", "GROUP", "TOPIC", "STATE", "CHANNEL"}
	if asked {
		head = append(head, "BASE", "BLUE", "GREEN")
	}
	rows := [][]string{head}
	for _, s := range all {
		row := []string{s.Service, s.Group, s.Topic, formatSubscriptionState(&s), printer.DashIfEmpty(s.Channel)}
		for i := range s.Groups {
			row = append(row, describeGroupOf(&s, &s.Groups[i]))
		}
		rows = append(rows, append(row, slices.Repeat([]string{"-"}, max(0, len(head)-len(row)))...)) // a missing topic has no groups
	}
	printer.WriteTable(out, rows)
	for _, s := range all {
		for _, h := range s.Holds {
			fmt.Fprintln(out, "✗", h)
		}
	}
	writeBrokersWithoutFilter(out, all)
}

// formatSubscriptionState returns the state of a subscription, with the reason if it keeps one group.
func formatSubscriptionState(s *handover.Status) string {
	if s.Mode == "" {
		return string(s.State)
	}
	return fmt.Sprintf("%s (%s)", s.State, s.Mode)
}

// writeBrokersWithoutFilter names the brokers that cannot filter, the missing setting and its cost.
func writeBrokersWithoutFilter(out io.Writer, all []handover.Status) {
	var brokers []string
	for _, s := range all {
		for _, g := range s.Groups {
			brokers = append(brokers, g.Unfiltered...)
		}
	}
	if slices.Sort(brokers); len(brokers) > 0 {
		fmt.Fprintf(out, "no filter on brokers %s: with coloured groups, each message is sent and decoded 3 times; set enablePropertyFilter=true (RocketMQ 5.1.3 or later)\n",
			strings.Join(slices.Compact(brokers), ", "))
	}
}

// describeGroupOf is like describeGroup, but leaves out what does not apply to the subscription.
func describeGroupOf(s *handover.Status, g *handover.Group) string {
	isBase := g.Color == sdk.Neutral
	switch {
	case !isBase && s.State == handover.Single && len(g.Members) == 0 && g.DeadLetters == 0:
		return "-" // a proxy cannot say whether the group exists
	case isBase && s.Mode == mq.Broadcasting && len(g.Missing) == 0:
		return describeMembers(g)
	}
	return describeGroup(g)
}

// describeGroup summarizes the members of a group and its waiting messages.
func describeGroup(g *handover.Group) string {
	if len(g.Missing) > 0 {
		return "-"
	}
	text := fmt.Sprintf("%s, backlog %d", describeMembers(g), g.Waiting())
	if g.DeadLetters > 0 {
		text += fmt.Sprintf(", %d dead letters", g.DeadLetters)
	}
	return text
}

func describeMembers(g *handover.Group) string {
	var parts []string
	for _, c := range []sdk.Color{sdk.Blue, sdk.Green, sdk.Neutral} {
		n := 0
		for _, m := range g.Members {
			if m.Color == c && m.Lane == "" && !m.Stranger {
				n++
			}
		}
		if n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, c.String()))
		}
	}
	for _, lane := range g.Lanes() {
		parts = append(parts, "lane "+lane)
	}
	if n := g.Strangers(); n > 0 {
		parts = append(parts, fmt.Sprintf("%d WITHOUT SDK", n))
	}
	if len(parts) == 0 {
		return "no members"
	}
	return strings.Join(parts, " + ")
}

func printLaneGroups(out *printer.Printer, all []handover.LaneStatus) {
	if len(all) == 0 {
		out.Printf("no lane has a service that consumes messages\n")
		return
	}
	rows := [][]string{{"LANE", "SERVICE", "GROUP", "TOPIC", "RUN BY"}}
	for i := range all {
		l := &all[i]
		run := describeGroup(&l.Group)
		if l.Ending {
			run += ", ending"
		}
		rows = append(rows, []string{l.Lane, l.Service, l.Group.Name, l.Topic, run})
	}
	printer.WriteTable(out.Stdout, rows)
}
