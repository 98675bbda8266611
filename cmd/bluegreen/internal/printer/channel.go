package printer

import (
	"context"
	"fmt"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ChannelSummary summarizes the state of a channel in one line.
func ChannelSummary(ch *sdk.Channel) string {
	if !ch.IsActive() {
		return fmt.Sprintf("%s  revision %d  idle  %s", ch.Name, ch.Revision, strings.Join(ch.Services, ", "))
	}
	return fmt.Sprintf("%s  revision %d  active  blue %s %s, green %s %s", ch.Name, ch.Revision,
		ramp.Percent(ch.Share, sdk.Blue), ch.Stage.Blue, ramp.Percent(ch.Share, sdk.Green), ch.Stage.Green)
}

// ChannelRow returns the cells of a channel in the table of [Printer.PrintChannels].
func ChannelRow(ch *sdk.Channel) []string {
	colors := sdk.Both("-")
	if ch.IsActive() {
		for _, c := range sdk.Colors {
			colors = colors.With(c, ramp.Percent(ch.Share, c)+" "+ch.Stage.Of(c).String())
		}
	}
	return []string{
		ch.Name, fmt.Sprint(ch.Revision), string(ch.State), colors.Blue, colors.Green, DashIfEmpty(ch.Release.ID), strings.Join(ch.Services, ", "),
	}
}

// PrintChannels prints all channels of a store. For a channel that cannot be read, it prints the error.
func (p *Printer) PrintChannels(ctx context.Context, s *store.Store) error {
	names, err := s.Channels(ctx)
	if err != nil {
		return err
	}
	channels := []*sdk.Channel{}
	rows := [][]string{{"CHANNEL", "REVISION", "STATE", "BLUE", "GREEN", "RELEASE", "SERVICES"}}
	docs, errs := s.ReadDocuments(ctx, names)
	for i, name := range names {
		doc, err := docs[i], errs[i]
		if err != nil {
			rows = append(rows, []string{name, "?", err.Error()})
			continue
		}
		channels = append(channels, doc.Channel)
		rows = append(rows, ChannelRow(doc.Channel))
	}
	switch {
	case p.IsStructured():
		return p.Encode(channels)
	case len(names) == 0:
		p.Printf("no channels; create one with: bluegreen channel create NAME --services A,B\n")
	default:
		WriteTable(p.Stdout, rows)
		writeUnfinished(ctx, p.Stdout, s, channels)
	}
	return nil
}

// WriteRule prints a rule, its result, and the value that each condition checks.
func WriteRule(b *strings.Builder, rule, of, to, answer, skipped string, conditions []condition.Line) {
	if skipped != "" {
		answer += ", skipped: " + skipped
	}
	fmt.Fprintf(b, "  rule %s of %s → %s: %s\n", rule, of, to, answer)
	rows := make([][]string, 0, len(conditions))
	for _, l := range conditions {
		seen := ""
		switch {
		case l.Found:
			seen = fmt.Sprintf("%s is %q", l.Attribute, l.Value)
		case l.Attribute != "":
			seen = l.Attribute + " is missing"
		}
		rows = append(rows, []string{"    " + l.Answer, strings.Repeat("  ", l.Depth) + l.Text, seen})
	}
	WriteTable(b, rows)
}

// JitterAdvice suggests a longer random delay if the operator's setting can cause too many
// simultaneous writes. It returns nothing if releases choose the delay themselves.
func JitterAdvice(s sdk.Settings, reports []sdk.Report) []store.Finding {
	advised := store.RecommendedJitter(len(reports))
	if s.JitterMax == nil || advised <= s.Jitter() {
		return nil
	}
	return []store.Finding{{
		Code: "short-jitter", Severity: store.SeverityNotice, Where: "settings",
		Text: fmt.Sprintf("each change of the rules makes %d processes write to Nacos within %s, which may overload the registry", len(reports), s.Jitter()),
		Mend: "bluegreen settings --jitter-max " + advised.String(),
	}}
}
