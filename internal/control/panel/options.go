package panel

import (
	"context"
	"log/slog"
	"net/http"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/login"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/plan/given"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/preview"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/sdk"
)

type config struct {
	pollInterval     time.Duration
	localUser        string // the user of a panel without tokens
	isOpen           bool
	tokens           []auth.Token
	login            login.Provider
	hasSecureCookies bool
	trustedOrigins   []string
	log              *slog.Logger
	sources          state.Sources
	explainCalls     func(context.Context, status.Question) ([]status.Explanation, error)
	listServices     func(context.Context) ([]string, error)
	findExtraRisks   func([]sdk.Report, []string) []preview.Risk
	metricsHandler   http.Handler
	runsReleases     bool
	runnerOptions    []release.Option
	commands         *given.Set
}

// DefaultPoll is the time between two reads of documents and reports while a page is open.
const DefaultPoll = time.Second

func defaultConfig() config {
	return config{pollInterval: DefaultPoll, localUser: "local", log: slog.Default(), commands: &given.Set{}}
}

// Option configures a [Panel].
type Option interface{ apply(*config) }

type optionFunc func(*config)

func (f optionFunc) apply(c *config) { f(c) }

// WithPoll sets the time between two reads of documents and reports while a page is open; the
// default is [DefaultPoll]. In a large system, the panel reads for at most a tenth of its time.
func WithPoll(d time.Duration) Option { return optionFunc(func(c *config) { c.pollInterval = d }) }

// WithTokens admits only users that have one of the tokens.
func WithTokens(tokens ...auth.Token) Option {
	return optionFunc(func(c *config) { c.tokens = append(c.tokens, tokens...) })
}

// WithLogin admits users of an identity provider.
func WithLogin(l login.Provider) Option { return optionFunc(func(c *config) { c.login = l }) }

// WithLocalUser names the user of a panel that has neither [WithTokens] nor [WithLogin].
func WithLocalUser(name string) Option { return optionFunc(func(c *config) { c.localUser = name }) }

// WithoutLogin makes every user of this machine an admin, unless the panel has [WithTokens] or [WithLogin]. Use it only
// if all of them may write to the store anyway, as in development. With [WithRuns], such a panel accepts no new commands.
func WithoutLogin() Option { return optionFunc(func(c *config) { c.isOpen = true }) }

// WithSecureCookies marks cookies as secure. Use it if the panel is behind a proxy that terminates
// TLS.
func WithSecureCookies() Option { return optionFunc(func(c *config) { c.hasSecureCookies = true }) }

// WithOrigins adds origins from which the panel accepts forms, such as https://panel.example. It
// is needed only behind a proxy that changes the Host header, for browsers that do not send
// Sec-Fetch-Site.
func WithOrigins(origins ...string) Option {
	return optionFunc(func(c *config) { c.trustedOrigins = append(c.trustedOrigins, origins...) })
}

// WithLogger sets the logger for actions of users and errors; the default is slog.Default.
func WithLogger(l *slog.Logger) Option { return optionFunc(func(c *config) { c.log = l }) }

// WithMessages sets the function that returns the subscriptions for the page of messages. The
// panel calls it in the background, once for all viewers, every 5 s while this page or that of a
// channel is open. If it is slow, the panel calls it less often.
func WithMessages(f func(context.Context) ([]state.Subscription, error)) Option {
	return optionFunc(func(c *config) { c.sources.Messages = f })
}

// WithJobs sets the function that returns the jobs. The panel calls it as often as that of
// [WithMessages].
func WithJobs(f func(context.Context) ([]status.Job, error)) Option {
	return optionFunc(func(c *config) { c.sources.Jobs = f })
}

// WithTraffic sets the function that returns traced calls, which the panel adds to the reported ones. It calls f as
// often as that of [WithMessages].
func WithTraffic(f func(context.Context) (state.Traffic, error)) Option {
	return optionFunc(func(c *config) { c.sources.Traffic = f })
}

// WithLoads sets the function that returns the measured loads by service, for the comparison of the
// colours. Where it has no values, the comparison uses the agent reports. The panel calls it in the
// background, every 5 s or more, while any channel is active.
func WithLoads(f func(context.Context) (map[string]sdk.PerColor[state.ServiceLoad], error)) Option {
	return optionFunc(func(c *config) { c.sources.Loads = f })
}

// WithExplain sets the function that explains calls, such as [status.Explainer.Explain].
func WithExplain(f func(context.Context, status.Question) ([]status.Explanation, error)) Option {
	return optionFunc(func(c *config) { c.explainCalls = f })
}

// WithServices sets the function that returns the services in the registry. The form of a channel
// offers them in addition to the services that report.
func WithServices(f func(context.Context) ([]string, error)) Option {
	return optionFunc(func(c *config) { c.listServices = f })
}

// WithRisks sets a function that finds further risks for the preview of a release. It gets the
// reports of all processes and the services of the channel.
func WithRisks(f func(reports []sdk.Report, services []string) []preview.Risk) Option {
	return optionFunc(func(c *config) { c.findExtraRisks = f })
}

// WithMetrics serves h at /metrics. Every role may read it.
func WithMetrics(h http.Handler) Option { return optionFunc(func(c *config) { c.metricsHandler = h }) }

// WithRuns makes the panel run releases: those that begin on its pages, and those that no longer
// have a running process. It does not run a release while another process runs it. The commands of
// a plan are executed in the panel's process.
func WithRuns(opts ...release.Option) Option {
	return optionFunc(func(c *config) { c.runsReleases, c.runnerOptions = true, opts })
}

// WithCommands sets the commands of plans that the panel may execute. The panel adds those that an admin of all channels
// begins or confirms. The default is an empty set in memory.
func WithCommands(commands *given.Set) Option {
	return optionFunc(func(c *config) { c.commands = commands })
}
