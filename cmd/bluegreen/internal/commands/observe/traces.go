package observe

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/crossings"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// traceCheck contains the flags and the result of check-traces.
type traceCheck struct {
	allowedReasons     []string
	maxBufferedSpans   int
	maxListedCrossings int

	crossings.Summary
	// Crossings lists the cross-colour calls to print. Those that are not allowed come first.
	Crossings []crossings.Crossing `json:"crossings"`
}

// allowNoneKeyword is the value of --allow for an empty list.
const allowNoneKeyword = "none"

func newCheckTracesCommand(g *session.Globals) *cobra.Command {
	var t traceCheck
	cmd := &cobra.Command{
		Use: "check-traces FILE…", Short: "Find cross-colour calls in recorded traces",
		Long: `This command follows each request through the spans of all services. It finds calls that changed
the colour of their request, and prints their path from the root and the reason. It exits 7 if a
reason is not allowed. It does not need Nacos.

The files have traces in OTLP JSON, as written by the file exporter of the OpenTelemetry
Collector, plain or compressed, or as returned by Jaeger and Tempo; - is standard input. The
order of the spans does not matter, and spans may be missing. Traces without decisions are
ignored; it is an error if no trace has a decision.

Reasons that are allowed unless --allow says otherwise:
  corrected    the colour had no live instance; also after an abort or a forced step
  empty        no colour had a live instance
  late         the root did not know that the channel was active
  plain        a service without the SDK was on the path
  message      a message is handled by the colour that serves at that time
  gap          spans between caller and callee are missing

Other reasons:
  load-balancer  the load balancer chose an instance that the router had excluded
  unexplained    no known reason applies`,
		Example: "bluegreen check-traces traces.json\nbluegreen check-traces monday.json.gz tuesday.json.gz --allow none",
		Args:    usage.AtLeastArgs("FILE"),
		ValidArgsFunction: func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			return []string{"json", "jsonl", "gz", "zst"}, cobra.ShellCompDirectiveFilterFileExt
		},
		RunE: func(cmd *cobra.Command, files []string) error { return checkTraces(cmd.Context(), g.Out, &t, files) },
	}
	f := cmd.Flags()
	f.StringSliceVar(&t.allowedReasons, "allow", reasonNames(crossings.Allowed()), "allowed reasons; "+allowNoneKeyword+": no crossing is allowed")
	f.IntVar(&t.maxBufferedSpans, "window", crossings.DefaultWindow, "maximum number of spans kept in memory for incomplete traces; a single trace may use up to half of this number")
	f.IntVar(&t.maxListedCrossings, "list", 20, "number of crossings to print with their path")
	return cmd
}

func reasonNames(reasons []sdk.Reason) []string {
	all := make([]string, len(reasons))
	for i, r := range reasons {
		all[i] = string(r)
	}
	return all
}

// parseAllowedReasons parses --allow.
func (t *traceCheck) parseAllowedReasons() ([]sdk.Reason, error) {
	if slices.Equal(t.allowedReasons, []string{allowNoneKeyword}) {
		return nil, nil
	}
	known := append(reasonNames(crossings.Allowed()), string(crossings.LoadBalancer), string(crossings.Unexplained))
	var reasons []sdk.Reason
	for _, typed := range t.allowedReasons {
		word, err := value.Word(typed, "a reason", append(known, allowNoneKeyword)...)
		if err != nil {
			return nil, exit.Usagef("--allow: %w", err)
		}
		if word == allowNoneKeyword {
			return nil, exit.Usagef("--allow: %s cannot be combined with other reasons", allowNoneKeyword)
		}
		reasons = append(reasons, sdk.Reason(word))
	}
	return reasons, nil
}

func checkTraces(ctx context.Context, out *printer.Printer, t *traceCheck, files []string) error {
	allowed, err := t.parseAllowedReasons()
	if err != nil {
		return err
	}
	var bad, fine []crossings.Crossing
	c := crossings.New(crossings.WithAllowed(allowed...), crossings.WithWindow(t.maxBufferedSpans), crossings.WithFound(func(x crossings.Crossing) {
		into := &bad
		if x.Allowed {
			into = &fine
		}
		if len(*into) < t.maxListedCrossings {
			*into = append(*into, x)
		}
	}))
	for _, name := range files {
		if err := readTraces(ctx, out, name, c); err != nil {
			return err
		}
	}
	c.End()
	t.Summary = c.Summary()
	t.Crossings = append(bad, fine[:min(len(fine), max(0, t.maxListedCrossings-len(bad)))]...)
	if t.Marked == 0 {
		return fmt.Errorf("read %d spans of %d traces, but no span has a routing decision; check that a channel is active and that the services start a span for each incoming request", t.Spans, t.Traces)
	}
	if out.IsStructured() {
		err = out.Encode(t)
	} else {
		printTraceCheck(out, t)
	}
	if err == nil && slices.ContainsFunc(t.Counts, func(c crossings.Count) bool { return !c.Allowed }) {
		err = exit.ErrProblemsFound
	}
	return err
}

// readTraces reads a file. If the file ends in the middle of a record, it uses the complete records
// before that. The writer may still be running, or was killed.
func readTraces(ctx context.Context, out *printer.Printer, name string, c *crossings.Checker) error {
	var in io.Reader = os.Stdin
	if name != "-" {
		file, err := os.Open(name)
		if err != nil {
			return err
		}
		defer func() { _ = file.Close() }() // errors of a file that was only read do not matter
		in = file
	}
	err := crossings.Read(interruptibleReader{ctx, in}, func(s crossings.Span) { c.Add(s, time.Time{}) })
	if errors.Is(err, io.ErrUnexpectedEOF) {
		out.Logf("file %s is truncated; only its complete records were read\n", name)
		return nil
	}
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

// interruptibleReader is a reader that returns an error after its context has ended.
type interruptibleReader struct {
	ctx context.Context
	io.Reader
}

func (r interruptibleReader) Read(p []byte) (int, error) {
	if r.ctx.Err() != nil {
		return 0, context.Cause(r.ctx)
	}
	return r.Reader.Read(p)
}

func printTraceCheck(out *printer.Printer, t *traceCheck) {
	out.Printf("%d spans, %d traces, %d of them with decisions\n", t.Spans, t.Traces, t.Marked)
	if t.Split > 0 {
		out.Printf("%d checks ran before all spans of their trace were read; use --window %d to check only complete traces\n", t.Split, 2*t.Spans)
	}
	if len(t.Counts) == 0 {
		out.Printf("no crossings\n")
		return
	}
	rows := [][]string{{"CHANNEL", "REASON", "CROSSINGS", ""}}
	for _, c := range t.Counts {
		verdict := "allowed"
		if !c.Allowed {
			verdict = "not allowed"
		}
		rows = append(rows, []string{c.Channel, string(c.Reason), fmt.Sprint(c.Count), verdict})
	}
	out.Printf("\n")
	printer.WriteTable(out.Stdout, rows)
	out.Printf("\n")
	for i := range t.Crossings {
		out.Printf("%s %s\n", t.Crossings[i].Trace, &t.Crossings[i])
	}
}
