package observe

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/input"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/sources"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func newExplainCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var q status.Question
	var seed uint32
	var given []string
	var at string
	cmd := &cobra.Command{
		Use: "explain [CHANNEL]", Short: "Explain how a call is routed",
		Long: `This command prints the inputs of routing and the resulting decision: the decisions that the
request carries, the called service, its instances as callers see them, and the active channels
as the caller knows them. It calls the functions that processes use.

--from names the caller: a service, a service/colour or a boot id. The command then uses the
revisions that this process reports. Without --from, it explains a new request from outside.
--to names the called service; without --to, it explains all services of CHANNEL. With
--attribute, it shows each condition of the entry rules with the value it reads.`,
		Example: `bluegreen explain checkout --attribute user=ann
bluegreen explain --from gateway --to order --text "#4711~checkout:b:17"`,
		Args: usage.AtMostArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 {
				q.Channel = args[0]
			}
			if q.Channel == "" && q.To == "" {
				return exit.Usagef("explain: specify CHANNEL or --to SERVICE")
			}
			q.From, q.To = strings.TrimSpace(q.From), strings.TrimSpace(q.To)
			var err error
			if q.Request, err = input.ParseRequest(given, at); err != nil {
				return err
			}
			return client.WithStore(cmd.Context(), func(s *store.Store, c *connect.Connection) error {
				q.Seed, q.Lane = sdk.Seed(seed), cmp.Or(q.Lane, tracing.LaneOf(q.Text))
				all, err := sources.Explainer(s, c.Instances).Explain(cmd.Context(), q)
				if errors.Is(err, status.ErrCarried) {
					return exit.Usagef("--text: %w", err)
				}
				if err != nil {
					return err
				}
				if q.To != "" && len(all[0].Instances) == 0 {
					session.WarnAboutUnknownServices(cmd.Context(), g.Out, s, "--to", q.To)
				}
				if g.Out.IsStructured() {
					return g.Out.Encode(all)
				}
				for i := range all {
					g.Out.Printf("%s", formatExplanation(&all[i], i > 0))
				}
				return nil
			})
		},
	}
	f := cmd.Flags()
	f.StringVar(&q.From, "from", "", "the caller: service, service/colour or boot id")
	f.StringVar(&q.To, "to", "", "the called service")
	f.StringVar(&q.Text, "text", "", "decisions that the request carries, such as #4711~checkout:b:17")
	f.StringVar(&q.Lane, "lane", "", "lane of the request")
	f.Uint32Var(&seed, "seed", 0, "routing seed to use if --text contains no seed")
	f.StringArrayVar(&given, "attribute", nil, "attribute of the request: name=value; repeatable")
	f.StringVar(&at, "at", "", "start time of the request, as in RFC 3339 (default now)")
	return client.Bind(cmd, session.ReadOnlyFlags)
}

// formatExplanation returns an explanation as text. If later is set, it omits the parts that are the
// same for the whole list.
func formatExplanation(e *status.Explanation, later bool) string {
	var b strings.Builder
	if later {
		b.WriteByte('\n')
	}
	from := "a new request from outside"
	if e.Caller.Service != "" {
		from = e.Caller.Service + " (" + e.Caller.Color.String() + ")"
	}
	fmt.Fprintf(&b, "%s → %s\n", from, e.Service)
	rows := [][]string{}
	if e.Caller.Process != "" {
		rows = append(rows, []string{"  caller", e.Caller.Process})
	}
	for _, o := range e.Behind {
		rows = append(rows, []string{"  caller is behind", o.String()})
	}
	rows = append(rows, []string{"  1 carried decisions", formatCarriedDecisions(e)},
		[]string{"  2 service", formatCalledService(e)},
		[]string{"  3 instances", formatInstances(e)},
		[]string{"  4 active channels", formatActiveChannels(e)},
		[]string{"  decision", formatDecision(e)})
	if e.Lane != nil {
		rows = append(rows[:len(rows)-1], []string{"  5 lane", e.Lane.Name}, []string{"  decision", formatLaneDecision(e)})
	}
	printer.WriteTable(&b, rows)
	if !later {
		writeEntryRules(&b, e.Decision.Channel, e.Entry)
	}
	return b.String()
}

func formatCarriedDecisions(e *status.Explanation) string {
	if len(e.Carried) == 0 {
		return "none"
	}
	var parts []string
	for _, d := range e.Carried {
		part := fmt.Sprintf("%s=%s at revision %d", d.Channel, d.Color, d.Revision)
		if d.Reason != sdk.None {
			part += " by " + string(d.Reason)
		}
		parts = append(parts, part)
	}
	return strings.Join(parts, ", ") + " (" + e.CarriedBy.String() + ")"
}

func formatCalledService(e *status.Explanation) string {
	for _, ch := range e.Active {
		if ch.Has(e.Service) {
			return e.Service + ", in active channel " + ch.Name
		}
	}
	return e.Service + ", in no active channel"
}

func formatInstances(e *status.Explanation) string {
	if len(e.Instances) == 0 {
		return "no instance is registered"
	}
	var parts []string
	kinds := []string{sdk.Blue.String(), sdk.Green.String(), sdk.Neutral.String()}
	kind := func(i status.Instance) string { return cmp.Or(i.Lane, i.Color.String()) }
	for _, i := range e.Instances {
		if !slices.Contains(kinds, kind(i)) {
			kinds = append(kinds, kind(i))
		}
	}
	for _, c := range kinds {
		var addresses []string
		for _, i := range e.Instances {
			if kind(i) == c && !slices.Contains(addresses, i.Address) {
				addresses = append(addresses, i.Address)
			}
		}
		if len(addresses) > 0 {
			parts = append(parts, fmt.Sprintf("%s: %s", c, strings.Join(addresses, " ")))
		}
	}
	return strings.Join(parts, "; ")
}

func formatActiveChannels(e *status.Explanation) string {
	var parts []string
	for _, ch := range e.Active {
		parts = append(parts, printer.ChannelSummary(ch))
	}
	if len(parts) == 0 {
		return "none"
	}
	return strings.Join(parts, "; ")
}

// formatLaneDecision describes the decision for a request in a lane.
func formatLaneDecision(e *status.Explanation) string {
	text := "instances of lane " + e.Lane.Serving
	if e.Lane.Serving == "" {
		text = "the baseline: " + formatDecision(e)
	}
	if e.Lane.Empty {
		text += "; lane " + e.Lane.Name + " or a parent lane lists the service, but has no instance of it"
	}
	return text
}

func formatDecision(e *status.Explanation) string {
	d := e.Decision
	switch {
	case d.Channel == "":
		return "any instance"
	case d.Refused:
		return fmt.Sprintf("the call fails: no live instance of %s (whenEmpty is fail)", d.From)
	case d.Color == sdk.Neutral:
		return fmt.Sprintf("any instance: no colour is live (decided %s)", d.From)
	case d.Color != d.From:
		return fmt.Sprintf("%s: CROSSING, the request was assigned to %s (%s, channel %s, revision %d)", d.Color, d.From, d.Reason, d.Channel, d.Revision)
	}
	return fmt.Sprintf("%s (%s, channel %s, revision %d)", d.Color, d.Reason, d.Channel, d.Revision)
}

// writeEntryRules prints the rules of a channel, with the values of the request that they check.
func writeEntryRules(b *strings.Builder, channel string, views []sdk.EntryView) {
	for _, v := range views {
		printer.WriteRule(b, v.Rule, channel, v.Color.String(), v.Answer, v.Skipped, v.Lines)
	}
}
