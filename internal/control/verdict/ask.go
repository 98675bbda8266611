package verdict

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/bluegreen-go/bluegreen/internal/control/outbound"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/compare"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/promquery"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/message/secret"
	"github.com/bluegreen-go/bluegreen/internal/system/shell"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Subject is the step that a gate is checked for.
type Subject struct {
	Channel  string
	Release  string
	Stage    string // of the plan, if it has stages
	Services []string
	Color    sdk.Color // the colour that the step changes
	Step     string
	// OpenedAt is the time from which Color has run only its present code; zero: unknown.
	OpenedAt time.Time
	// Takeover is the effect of the step; nil if no colour gets more traffic.
	Takeover *Takeover
	// Need is the evidence that a gate with [plan.Health] needs to pass.
	Need Need
	// Accepted is [Trial.Accepted].
	Accepted []string
	// Overload is [Trial.Overload].
	Overload Span
	// HadSharedHarm is [Trial.HadSharedHarm].
	HadSharedHarm bool
	// Unchanged and Bystanders are the fields of [Trial].
	Unchanged, Bystanders []string
	// Pace is for a gate with [plan.Health].
	Pace compare.Pace
}

// Evaluator evaluates all gates except those with [plan.Health], which need [Monitor.Check]. Its methods are safe for
// concurrent use.
type Evaluator struct {
	// Reports returns the reports of the processes. It returns an error while reports are missing that may come back.
	Reports func(ctx context.Context, channel string) ([]sdk.Report, error)
	// Document returns the published document of a channel.
	Document func(ctx context.Context, channel string) (*sdk.Channel, error)
	// Client sends the HTTP requests; nil: [http.DefaultClient].
	Client *http.Client
}

// Check evaluates a gate and returns its answer. It returns early when ctx ends.
func (k *Evaluator) Check(ctx context.Context, g *plan.Gate, s Subject) Answer {
	header, err := readVariables(g)
	if err != nil {
		return checkErrorAnswer(err)
	}
	answer := k.checkCondition(ctx, outbound.Client{HTTP: k.Client, Header: header}, g, s)
	answer.Text = answer.Text.Redact(secret.Hide)
	return answer
}

func (k *Evaluator) checkCondition(ctx context.Context, sender outbound.Client, g *plan.Gate, s Subject) Answer {
	switch c := g.Condition().(type) {
	case plan.Command:
		return s.runCommand(ctx, string(c))
	case plan.URL:
		return checkURL(ctx, sender, expandURL(string(c)))
	case *plan.Query:
		return checkQuery(ctx, sender, c, s)
	case *plan.ErrorLogs:
		return k.evaluateReports(ctx, s.Channel, func(reports []sdk.Report) Answer { return logs(c, s.Channel, s.Color, reports) })
	case *plan.Headroom:
		return k.checkHeadroom(ctx, c, s)
	case *plan.Split:
		return k.checkSplit(ctx, c, s)
	case *plan.WarmUp:
		return k.checkWarmUp(ctx, sender, c, s)
	case *plan.Score:
		return k.checkScore(ctx, sender, c, s)
	}
	return failingAnswer("gate %s has no condition to check", g.Name)
}

func (k *Evaluator) checkHeadroom(ctx context.Context, h *plan.Headroom, s Subject) Answer {
	if s.Takeover == nil {
		return passingAnswer("this step gives no colour more traffic")
	}
	return k.evaluateReports(ctx, s.Channel, func(reports []sdk.Report) Answer {
		to := *s.Takeover
		mayBeRestarting := func(service string) bool {
			return slices.Contains(s.Unchanged, service) && sumServiceLoad(service, to, reports).processCount == 0
		}
		absent := slices.IndexFunc(to.Services, mayBeRestarting)
		to.Services = slices.DeleteFunc(slices.Clone(to.Services), mayBeRestarting)
		if a := headroom(h, to, reports); absent < 0 || a.Verdict != Passes {
			return a
		}
		return newAnswer(NoData, textNoProcess.New(s.Takeover.Services[absent], message.Color(to.Color)))
	})
}

func (k *Evaluator) checkSplit(ctx context.Context, split *plan.Split, s Subject) Answer {
	ch, err := k.Document(ctx, s.Channel)
	if err != nil {
		return incompleteDataAnswer(err)
	}
	return k.evaluateReports(ctx, s.Channel, func(reports []sdk.Report) Answer { return Split(split, ch, reports) })
}

func (k *Evaluator) checkScore(ctx context.Context, sender outbound.Client, score *plan.Score, s Subject) Answer {
	answers := make([]Answer, len(score.Of))
	for i := range score.Of {
		if answers[i] = k.checkCondition(ctx, sender, score.Of[i].Gate(), s); answers[i].IsIncomplete {
			return answers[i]
		}
	}
	return Total(score, answers)
}

func (k *Evaluator) evaluateReports(ctx context.Context, channel string, evaluate func([]sdk.Report) Answer) Answer {
	reports, err := k.Reports(ctx, channel)
	if err != nil {
		return incompleteDataAnswer(message.AboutAgents.NewError(err))
	}
	return evaluate(reports)
}

func (s Subject) runCommand(ctx context.Context, command string) Answer {
	out, err := shell.Command{Line: command, Env: []string{
		"BLUE_GREEN_CHANNEL=" + s.Channel, "BLUE_GREEN_RELEASE=" + s.Release, "BLUE_GREEN_COLOR=" + s.Color.String(), "BLUE_GREEN_STEP=" + s.Step,
		"BLUE_GREEN_RELEASE_STAGE=" + s.Stage,
	}}.Output(ctx)
	switch {
	case ctx.Err() != nil:
		return checkErrorAnswer(err)
	case err != nil:
		return failingAnswer("%s", strings.TrimSpace(fmt.Sprintf("%v: %s", err, out)))
	}
	return passingAnswer("%s", out)
}

// checkWarmUp checks all conditions that are set.
func (k *Evaluator) checkWarmUp(ctx context.Context, sender outbound.Client, w *plan.WarmUp, s Subject) Answer {
	return k.evaluateReports(ctx, s.Channel, func(reports []sdk.Report) Answer {
		if w.Uptime > 0 {
			if a := uptime(w.Uptime, time.Now(), s.Services, s.Color, reports); a.Verdict != Passes {
				return a
			}
		}
		for _, url := range warmUpURLs(&plan.WarmUp{URL: expandURL(w.URL)}, s, reports) { // a report must not add a variable
			if a := checkURL(ctx, sender, url); a.Verdict != Passes {
				return newAnswer(NoData, a.Text) // not warm yet
			}
		}
		if w.Command != "" {
			if a := s.runCommand(ctx, w.Command); a.Verdict != Passes {
				return newAnswer(NoData, a.Text)
			}
		}
		return passingAnswer("warm")
	})
}

// warmUpURLs returns the URLs of a warm-up: one URL, or one for each process or service.
func warmUpURLs(w *plan.WarmUp, s Subject, reports []sdk.Report) (urls []string) {
	if w.URL == "" {
		return nil
	}
	if !w.PerProcess() {
		for _, service := range s.Services {
			urls = append(urls, w.Target("", service, s.Color.String()))
		}
	} else {
		for i := range reports {
			if id := reports[i].Identity; id.Color == s.Color && slices.Contains(s.Services, id.Service) && !reports[i].Leaving {
				urls = append(urls, w.Target(id.Host, id.Service, id.Color.String()))
			}
		}
	}
	slices.Sort(urls)
	return slices.Compact(urls)
}

// expandQuery replaces the placeholders of a query for a colour.
func (s Subject) expandQuery(query string, c sdk.Color) string {
	interval := min(max(time.Since(s.OpenedAt), time.Second), plan.MaxQueryInterval)
	return strings.NewReplacer("{{color}}", c.String(), "{{other}}", c.Other().String(), "{{channel}}", s.Channel,
		"{{release}}", s.Release, "{{interval}}", fmt.Sprintf("%ds", interval/time.Second)).Replace(query)
}

// checkQuery evaluates a Prometheus query against its limits.
func checkQuery(ctx context.Context, sender outbound.Client, q *plan.Query, s Subject) Answer {
	client, err := newPrometheusClient(sender, expandURL(q.Address))
	if err != nil {
		return newAnswer(Fails, message.OfError(err))
	}
	ask := func(text string, c sdk.Color) ([]float64, error) {
		result, err := client.Query(ctx, s.expandQuery(text, c))
		if err != nil {
			return nil, err
		}
		if len(result.Warnings) > 0 { // a Thanos store or a remote read has failed
			return nil, fmt.Errorf("%w: %s", errPartialResult, strings.Join(result.Warnings, "; "))
		}
		return queryResultValues(result.Value)
	}
	colors := []sdk.Color{s.Color}
	if q.Compare != nil {
		colors = append(colors, s.Color.Other())
	}
	all := make([][]float64, len(colors))
	for i, c := range colors {
		if q.MinSamples > 0 {
			n, err := ask(q.Samples, c)
			if err != nil {
				return answerForQueryError(err)
			}
			if a := enough(sum(n), q.MinSamples); a.Verdict != Passes {
				a.Text = textFinding.New(message.Color(c), a.Text)
				return a
			}
		}
		if all[i], err = ask(q.Query, c); err != nil {
			return answerForQueryError(err)
		}
	}
	answer := Number(q, all[0])
	if q.Compare == nil || answer.Verdict != Passes {
		return answer
	}
	var one [2]float64
	for i, n := range all {
		switch len(n) {
		case 0:
			one[i] = math.NaN()
		case 1:
			one[i] = n[0]
		default:
			return newAnswer(Fails, textManyResults.New(len(n), message.Color(colors[i])))
		}
	}
	return Compare(q.Compare, one[0], one[1])
}

func sum(all []float64) (total float64) {
	for _, n := range all {
		total += n
	}
	return total
}

// answerForQueryError returns the answer for a failed query. If the query is invalid, the gate fails at once,
// because waiting does not help.
func answerForQueryError(err error) Answer {
	if errors.Is(err, promquery.ErrInvalidQuery) || errors.Is(err, errNonNumericResult) {
		return newAnswer(Fails, message.OfError(err))
	}
	if errors.Is(err, errPartialResult) {
		return newAnswer(NoData, message.OfError(err))
	}
	return checkErrorAnswer(err)
}

var (
	errNonNumericResult = message.DeclareError("obstacle.query-not-numeric", "the query must return a scalar or an instant vector")
	errPartialResult    = message.DeclareError("obstacle.query-partial.v2", "the server warns that the query result may be incomplete")
)

// queryResultValues returns the results of a query as numbers.
func queryResultValues(v model.Value) (all []float64, err error) {
	switch v := v.(type) {
	case *model.Scalar:
		return []float64{float64(v.Value)}, nil
	case model.Vector:
		for _, s := range v {
			all = append(all, float64(s.Value))
		}
		return all, nil
	}
	return nil, errNonNumericResult
}
