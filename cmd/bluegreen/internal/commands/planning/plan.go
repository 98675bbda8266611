package planning

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/configfile"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/input"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/sources"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/preview"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
)

const (
	// answerTimeout is the time in which Nacos must answer at all, because plan also works without it.
	answerTimeout = 5 * time.Second
	// previewTimeout limits the whole read, which takes longer in a large fleet.
	previewTimeout = time.Minute
)

var errPreviewTimeout = fmt.Errorf("not read within the time limit of %s", previewTimeout)

// previewResult is the result of plan in JSON and YAML.
type previewResult struct {
	Apply         *release.BeginPreview `json:"apply,omitempty"` // nil if the processes were not read
	Plan          *plan.Plan            `json:"plan"`
	Services      timeline.Services     `json:"services,omitzero"`
	Steps         []plan.Step           `json:"steps"`
	Forecast      *preview.Forecast     `json:"forecast"`
	Config        []configfile.Preview  `json:"config,omitempty"`
	OfflineReason string                `json:"unknown,omitempty"` // why the processes were not read
}

func newPlanCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	offline, isVerbose, only := false, false, ""
	var releaseFlags *input.ReleaseFlags
	cmd := &cobra.Command{
		Use: "plan FILE", Short: "Show what a plan changes, its risks and its duration",
		Long: `This command first says whether apply would begin on this host, and what it would refuse or wait
for. Then it shows the versions that change, the risks, what the ramp can detect at the current
traffic, the range of the duration, and the phases. --verbose shows each step, and the work that
the release controls. For a hotfix of an unfinished release, it previews apply --replace.
It reads the channel and its processes; without Nacos, or with --offline, it reads only the file.
It changes nothing. --set, --release and --allow-aborted work as for apply.`,
		Example: "bluegreen plan release.yaml --set order=2.4.1\nbluegreen plan release.yaml --offline --stage production",
		Args:    usage.ExactArgs("FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			stages, err := releaseFlags.ReadStages(g.Out, args[0], only)
			if err != nil {
				return err
			}
			if err := input.ReadConfigFiles(filepath.Dir(args[0]), stages); err != nil {
				return err
			}
			var all []previewResult
			for _, s := range stages {
				f, err := previewPlan(cmd.Context(), client.ForStage(s.Nacos), s, offline)
				if err != nil && f.Apply != nil && !g.Out.IsStructured() { // there may be further refusals
					printOutlook(g.Out, f)
				}
				if err != nil {
					return err
				}
				all = append(all, f)
			}
			switch {
			case g.Out.IsStructured() && len(all) == 1:
				return g.Out.Encode(all[0])
			case g.Out.IsStructured():
				return g.Out.Encode(all)
			}
			for _, f := range all {
				printForecast(g.Out, f, isVerbose)
			}
			return nil
		},
	}
	releaseFlags = input.AddReleaseFlags(cmd.Flags())
	input.AddStageFlag(cmd, &only, "show this stage of the plan only")
	cmd.Flags().BoolVar(&offline, "offline", false, "use only the file; do not connect to Nacos")
	cmd.Flags().BoolVarP(&isVerbose, "verbose", "v", false, "show each step, and the work that the release controls")
	return client.Bind(cmd, session.ReadOnlyFlags)
}

// previewPlan returns the forecast for a release.
func previewPlan(ctx context.Context, client *session.Client, stage *input.Stage, offline bool) (previewResult, error) {
	p := stage.Plan
	e, unknown := preview.Offline(time.Now()), "--offline"
	var risks []preview.Risk
	if !offline {
		unknown = ""
		if err := readPreviewData(ctx, client, p, &e, &risks); err != nil {
			unknown = err.Error()
		}
	}
	f, err := preview.Look(p, e)
	if err != nil {
		return previewResult{}, err
	}
	f.Risks = append(f.Risks, risks...)
	result := previewResult{Plan: p, Steps: p.Steps(), Forecast: f, OfflineReason: unknown}
	if unknown != "" {
		result.Services = f.Timeline.Services
		return result, nil
	}
	err = client.WithStore(ctx, func(s *store.Store, _ *connect.Connection) (err error) {
		if len(e.Reports) == 0 {
			client.WarnIfNoProcess(ctx, s)
		}
		releases := release.NewRunner(s, release.WithHostChecks(), client.ConfigFilesOption(stage.ConfigFiles), release.WithJob(stage.Job))
		if result.Apply, err = releases.PreviewBegin(ctx, stage.PlanText, stage.Stage); err != nil {
			return err
		}
		if result.Apply.Replaces != "" && e.Channel().IsActive() {
			if err := result.forecastReplacement(e, risks); err != nil {
				return err
			}
		}
		result.Forecast.Risks = append(result.Forecast.Risks, risksOfRefusals(result.Apply)...)
		if result.Services, err = releases.PreviewServices(ctx, stage.PlanText, stage.Stage); err != nil {
			return err
		}
		result.Config, err = configfile.NewPreviews(ctx, releases, p)
		return err
	})
	return result, err
}

// forecastReplacement repeats the forecast with the steps of a hotfix, which begins with the drained colour.
func (r *previewResult) forecastReplacement(e preview.Estate, risks []preview.Risk) error {
	p := status.AsReplacement(r.Plan, r.Apply.First)
	f, err := preview.Look(p, e)
	if err != nil {
		return err
	}
	f.Risks = append(f.Risks, risks...)
	r.Plan, r.Steps, r.Forecast = p, p.Steps(), f
	return nil
}

// readPreviewData reads the channel and its processes from Nacos.
func readPreviewData(ctx context.Context, client *session.Client, p *plan.Plan, e *preview.Estate, risks *[]preview.Risk) error {
	answerCtx, cancelAnswer := context.WithTimeout(ctx, answerTimeout)
	defer cancelAnswer()
	ctx, cancel := context.WithTimeoutCause(ctx, previewTimeout, errPreviewTimeout)
	defer cancel()
	return client.WithStore(answerCtx, func(s *store.Store, _ *connect.Connection) error {
		if _, err := s.Document(answerCtx, p.Channel); err != nil {
			return err
		}
		data, err := status.PreviewData(ctx, s, p.Channel)
		if err != nil {
			return err
		}
		*e, *risks = data, sources.SubscriptionRisks(data.Reports, data.Channel().Services)
		older, err := status.OlderPlanRisks(ctx, s, p)
		*risks = append(*risks, older...)
		return err
	})
}

// printForecast prints whether the release can begin, what it changes, its risks and its time, in this order.
func printForecast(out *printer.Printer, result previewResult, isVerbose bool) {
	p, f := result.Plan, result.Forecast
	if p.Stage != "" {
		out.Printf("stage %s, channel %s\n", p.Stage, p.Channel)
	}
	printOutlook(out, result)
	for i := range result.Config {
		result.Config[i].Write(out.Stdout)
	}
	if printer.WriteServices(out.Stdout, result.Services); len(result.Services.Rows) > 0 {
		out.Printf("\n")
	}
	if result.Apply != nil && result.Apply.IsUnchanged {
		return
	}
	if origins := f.Coverage.Origins; !origins.IsZero() {
		out.Printf("%s\n", status.OneLine(origins.String()))
	}
	printRisks(out, result)
	printDuration(out, f)
	out.Printf("\n")
	if isVerbose {
		printDetails(out, p, f)
		return
	}
	printPhases(out, p, f.Timeline)
	out.Printf("\n--verbose shows each step, and the work that the release controls\n")
}

// printRisks prints the risks, the safety steps that the release skips, what its ramp can detect, and what the runner may add.
func printRisks(out *printer.Printer, result previewResult) {
	f := result.Forecast
	risks := slices.DeleteFunc(slices.Clone(f.Risks), func(r preview.Risk) bool { return isInOutlook(result.Apply, r) })
	if len(risks) == 0 {
		out.Printf("no risks found\n")
	} else {
		out.Printf("risks\n")
	}
	for _, r := range risks {
		out.Printf("  ! %s\n", r)
	}
	if !f.Skips.IsZero() {
		out.Printf("%s\n", status.OneLine(f.Skips.String()))
	}
	if !f.Detects.IsZero() {
		out.Printf("%s\n", f.Detects)
	} else if !f.Assumes.IsZero() && result.Plan.Health() != nil {
		out.Printf("without measured traffic, it is unknown which faults the ramp can detect\n")
	}
	printOwnMoves(out, result.Plan)
	out.Printf("\n")
}

// printOwnMoves says what the runner may do in addition to the steps.
func printOwnMoves(out *printer.Printer, p *plan.Plan) {
	if p.Health() == nil {
		return
	}
	out.Printf("if users fare worse, the runner may move traffic, abort, or ask an operator\n")
	if p.RollsBackByItself() {
		out.Printf("after an abort, it rolls back: %s gets the old code again\n", p.First)
	}
	if p.Verify.AllowsWitness() && !p.Deploy.Manual {
		out.Printf("it may also deploy the old code to %s again, as a witness\n", p.First.Other())
	}
}
