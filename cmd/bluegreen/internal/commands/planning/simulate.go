package planning

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/input"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/preview"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/input/ids"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// simulateFlags contains the flags of simulate.
type simulateFlags struct {
	trafficFile, keyAttribute string
	stage                     string
	services, listFiles       []string
	startTime                 string
	requestCount, userCount   int
	seed                      uint64
	idSelection               ids.Selection // in the files of lists
}

// maxGeneratedRequests limits the number of generated requests.
const maxGeneratedRequests = 1_000_000

const simulateHelp = `This command simulates a release by this plan and sends no real traffic. It routes requests under
the rules of each step, with the same code as the SDK. It prints the split of the requests, how many
users change their colour, and the number of cross-colour calls.

Requests are generated; the same --seed generates the same ones. Or they come from a file with
one JSON object per line (--traffic, - for standard input):
  {"seed": 7, "user": "ann", "attributes": {"user-id": "ann"}, "calls": ["order", "payment"]}
A line may have a start time ("at": "2026-12-24T08:00:00Z"), for rules that depend on the time;
other requests start at --at. Times may also be written as in logs, or as Unix time. A time
without a zone is in UTC.

The command reads the channel, and the lists of ids that its rules use, from Nacos. --list
replaces a list by a file. With --services it does not need Nacos.`

func newSimulateCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var q simulateFlags
	cmd := &cobra.Command{
		Use: "simulate FILE", Short: "Simulate the traffic in each step of a plan",
		Long:    simulateHelp,
		Example: "bluegreen simulate release.yaml\nbluegreen simulate release.yaml --services order,payment --key user-id --users 5000",
		Args:    usage.ExactArgs("FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			text, p, err := input.ReadPlan(g.Out, args[0])
			if err != nil {
				return err
			}
			stages, err := input.SelectStages(text, p, q.stage)
			if err != nil {
				return err
			}
			last := stages[len(stages)-1]
			p = last.Plan
			setting, err := readSimulationSettings(g.Out, q)
			if err != nil {
				return err
			}
			ch, err := loadChannel(cmd.Context(), client.ForStage(last.Nacos), p, q, &setting)
			if err != nil {
				return err
			}
			traffic, err := q.loadRequests(ch)
			if err != nil {
				return err
			}
			activity := g.Out.StartActivity("simulating", false)
			defer activity.Stop()
			setting.Progress = func(document, of int) {
				activity.SetDescription(fmt.Sprintf("simulating document %d of %d with %d requests", document, of, len(traffic)))
			}
			out, err := preview.Simulate(cmd.Context(), ch, p, traffic, setting)
			activity.Stop()
			if err != nil {
				return err
			}
			if g.Out.IsStructured() {
				return g.Out.Encode(out)
			}
			printSimulationResult(g.Out, out)
			return nil
		},
	}
	input.AddStageFlag(cmd, &q.stage, "stage of the plan to simulate (default: the last stage)")
	f := cmd.Flags()
	f.StringVar(&q.trafficFile, "traffic", "", "file with recorded requests, one JSON object per line; - is standard input")
	f.StringSliceVar(&q.services, "services", nil, "services of the channel; without the flag they are read from Nacos")
	f.StringVar(&q.keyAttribute, "key", "", "with --services: key attribute of the channel")
	f.StringVar(&q.startTime, "at", "", "start time for requests without their own start time, as in RFC 3339 (default now)")
	f.StringArrayVar(&q.listFiles, "list", nil, "replace a list of ids by a file: name=file; repeatable")
	input.AddSheetAndColumnFlags(f, &q.idSelection)
	f.IntVar(&q.requestCount, "requests", 10_000, "number of generated requests")
	f.IntVar(&q.userCount, "users", 1_000, "number of generated users")
	f.Uint64Var(&q.seed, "seed", 1, "seed of the generated requests")
	return client.Bind(cmd, session.ReadOnlyFlags)
}

// readSimulationSettings returns the start time and the lists that come from files.
func readSimulationSettings(out *printer.Printer, q simulateFlags) (s preview.Setting, err error) {
	s.At = time.Now()
	if q.startTime != "" {
		if s.At, err = value.Time(q.startTime); err != nil {
			return s, exit.Usagef("--at %w", err)
		}
	}
	for _, item := range q.listFiles {
		name, file, ok := strings.Cut(item, "=")
		if !ok {
			return s, exit.Usagef("--list %q: want name=file", item)
		}
		read, err := input.ReadIDs(out, file, q.idSelection)
		if err != nil {
			return s, err
		}
		l, err := condition.NewList(condition.Header{Name: strings.TrimSpace(name)}, read.Text())
		if err != nil {
			return s, exit.Usagef("--list %s: %w", item, err)
		}
		s.Lists = append(s.Lists, l)
	}
	return s, nil
}

// loadChannel returns the channel for the simulation. It adds the lists that the channel's rules use
// to the setting.
func loadChannel(ctx context.Context, client *session.Client, p *plan.Plan, q simulateFlags, setting *preview.Setting) (*sdk.Channel, error) {
	if q.keyAttribute != "" && len(q.services) == 0 {
		return nil, exit.Usagef("simulate: --key needs --services; without --services, the key comes from the channel in Nacos")
	}
	if len(q.services) > 0 {
		ch := &sdk.Channel{
			APIVersion: sdk.APIVersion, Name: p.Channel, Revision: 1, State: sdk.Idle, Services: q.services,
			Share: sdk.Both(1), Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther, Key: q.keyAttribute,
		}
		if err := ch.Validate(); err != nil {
			return nil, exit.AsUsageError(err)
		}
		return ch, nil
	}
	var ch *sdk.Channel
	err := client.WithStore(ctx, func(s *store.Store, _ *connect.Connection) error {
		doc, err := s.Document(ctx, p.Channel)
		if err != nil {
			return err
		}
		ch = doc.Channel
		for _, name := range ch.Lists() {
			if slices.ContainsFunc(setting.Lists, func(l *condition.List) bool { return l.Name == name }) {
				continue
			}
			l, err := s.List(ctx, name)
			if err != nil {
				return fmt.Errorf("%w; use --list %s=FILE to simulate with a list from a file", err, name)
			}
			setting.Lists = append(setting.Lists, l)
		}
		return nil
	})
	return ch, err
}

func (q simulateFlags) loadRequests(ch *sdk.Channel) ([]preview.Request, error) {
	if q.trafficFile == "" {
		if q.requestCount < 1 || q.requestCount > maxGeneratedRequests {
			return nil, exit.Usagef("--requests %d: want 1 to %d", q.requestCount, maxGeneratedRequests)
		}
		if q.userCount < 1 {
			return nil, exit.Usagef("--users %d: want at least 1", q.userCount)
		}
		return preview.Generate(ch, q.seed, q.requestCount, q.userCount), nil
	}
	var in io.Reader = os.Stdin
	if q.trafficFile != "-" {
		file, err := os.Open(q.trafficFile)
		if err != nil {
			return nil, err
		}
		defer func() { _ = file.Close() }() // errors of a file that was only read do not matter
		in = file
	}
	traffic, err := preview.ReadTraffic(in)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", q.trafficFile, err)
	}
	if len(traffic) == 0 {
		return nil, fmt.Errorf("file %s contains no requests", q.trafficFile)
	}
	return traffic, nil
}

func printSimulationResult(out *printer.Printer, outcome *preview.Outcome) {
	rows := [][]string{{"REVISION", "PHASE", "STEP", "WANTED b:g", "BLUE", "GREEN", "USERS MOVED", "ON BOTH", "CROSSINGS", "UNDER WAY"}}
	phase := plan.Phase("")
	for _, s := range outcome.Steps {
		name := ""
		if s.Phase != phase {
			phase, name = s.Phase, string(s.Phase)
		}
		row := []string{fmt.Sprint(s.Revision), name, s.Step, fmt.Sprintf("%d:%d", s.Wanted.Blue, s.Wanted.Green)}
		if s.Free == outcome.Requests {
			row[3] = "idle"
			row = append(row, "-", "-")
		} else {
			row = append(row, fmt.Sprintf("%.2f%%", s.Percent(sdk.Blue)), fmt.Sprintf("%.2f%%", s.Percent(sdk.Green)))
		}
		rows = append(rows, append(row, fmt.Sprint(s.Moved), fmt.Sprint(s.Mixed), fmt.Sprint(s.Crossings), fmt.Sprint(s.UnderWay)))
	}
	printer.WriteTable(out.Stdout, rows)
	out.Printf("\n%d requests per document, %d users; %d users moved at least once; %d crossings\n", outcome.Requests, outcome.Users, outcome.Moved, outcome.Crossings)
}
