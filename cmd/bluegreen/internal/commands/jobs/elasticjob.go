package jobs

import (
	"cmp"
	"context"
	"errors"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/external"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/input/text"
	"github.com/bluegreen-go/bluegreen/internal/job/elasticjob"
	"github.com/bluegreen-go/bluegreen/internal/registry/guard"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// elasticjobFlags contains the flags of job elasticjob.
type elasticjobFlags struct {
	service                    string
	config                     elasticjob.Config
	zookeeperAuth              string
	colors                     external.ColorFlags
	shouldEnableServers, force bool
}

func newElasticjobCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var f elasticjobFlags
	cmd := &cobra.Command{
		Use: "elasticjob SERVICE", Short: "Drain the jobs of a Java ElasticJob cluster until interrupted (extra)",
		Long: `This command runs next to the Java programs of a service that uses ElasticJob Lite. While the
stage of a colour is below full, it disables the servers of this colour in ZooKeeper, waits for
running shards, and enables the servers afterwards. It reports as one process of each colour,
and prints each change: job, colour, state and reason. On exit it leaves the servers unchanged;
--release enables those that it has disabled.

--blue and --green assign the servers to the colours.`,
		Example: "bluegreen job elasticjob billing --zookeeper zk:2181 --zookeeper-namespace jobs --blue 10.1.0.0/16 --green 10.2.0.0/16",
		Args:    usage.ExactArgs("SERVICE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			f.service = args[0]
			if err := f.parse(); err != nil {
				return err
			}
			f.config.Logger = g.Out.Logger()
			if f.shouldEnableServers {
				return enableServers(cmd.Context(), client, f)
			}
			return drainElasticjob(cmd.Context(), client, f)
		},
	}
	flags := cmd.Flags()
	flags.StringSliceVar(&f.config.Servers, "zookeeper", nil, "host:port[,host:port] of ZooKeeper; required")
	flags.StringVar(&f.config.Namespace, "zookeeper-namespace", "", "ZooKeeper namespace of the jobs, as in the Java programs; required")
	flags.StringVar(&f.zookeeperAuth, "zookeeper-auth", "", "ZooKeeper credentials as user:password, or @FILE to read them from a file")
	flags.StringSliceVar(&f.colors.Blue, "blue", nil, "IP addresses or CIDR ranges of blue servers; the most specific range wins")
	flags.StringSliceVar(&f.colors.Green, "green", nil, "green addresses, in the same form as --blue")
	flags.StringSliceVar(&f.config.Jobs, "job", nil, "names of the jobs, such as settle or bill-* (default: all jobs in the namespace)")
	flags.BoolVar(&f.config.AllowNeutral, "allow-neutral", false, "accept servers without a colour; they are never drained")
	flags.BoolVar(&f.config.DisableAll, "disable-all", false, "disable servers even if no other server can run the job")
	flags.DurationVar(&f.config.Window, "window", 10*time.Second, "time without a running shard before a job counts as drained")
	flags.DurationVar(&f.config.RunLimit, "run-limit", 10*time.Minute, "longest duration of a run; longer runs count as stuck")
	flags.DurationVar(&f.config.Assume, "assume", 0, "time after which an unmonitored job counts as drained (default: never)")
	flags.DurationVar(&f.config.Poll, "poll", time.Second, "interval between two checks while a colour is drained")
	flags.BoolVar(&f.shouldEnableServers, "release", false, "enable the servers that this command has disabled, and exit")
	flags.BoolVar(&f.force, "force", false, "with --release: proceed even if the service is in an active channel")
	return client.Bind(cmd, session.ReadOnlyFlags)
}

// parse checks the flags and completes the configuration.
func (f *elasticjobFlags) parse() error {
	switch {
	case len(f.config.Servers) == 0:
		return exit.Usagef("job elasticjob: --zookeeper is missing")
	case f.config.Namespace == "":
		return exit.Usagef("job elasticjob: --zookeeper-namespace is missing")
	case f.shouldEnableServers:
		f.config.ColorOf = func(string) sdk.Color { return sdk.Neutral } // releases servers of any colour
	case len(f.colors.Blue)+len(f.colors.Green) == 0:
		return exit.Usagef("the colours of the servers are not set: want --blue and --green")
	default:
		for _, text := range slices.Concat(f.colors.Blue, f.colors.Green) {
			if !external.IsIPOrCIDR(text) { // ElasticJob has no ports
				return exit.Usagef("invalid address %q: want ip or CIDR", text)
			}
		}
		colorOf, err := f.colors.Parse()
		if err != nil {
			return err
		}
		f.config.ColorOf = func(ip string) sdk.Color { return colorOf(guard.Instance{IP: ip}) }
	}
	for _, p := range f.config.Jobs {
		if _, err := path.Match(p, ""); err != nil {
			return exit.Usagef("--job %q: %w", p, err)
		}
	}
	f.config.Digest = f.zookeeperAuth
	if file, ok := strings.CutPrefix(f.zookeeperAuth, "@"); ok {
		digest, err := text.ReadFile(file, text.MaxSettingsFileSize)
		if err != nil {
			return exit.Usagef("--zookeeper-auth: %w", err)
		}
		f.config.Digest = strings.TrimSpace(digest)
	}
	if f.config.Digest != "" && !strings.Contains(f.config.Digest, ":") {
		return exit.Usagef("--zookeeper-auth: want user:password")
	}
	return nil
}

// drainElasticjob applies the rules for both colours until ctx ends.
func drainElasticjob(ctx context.Context, client *session.Client, f elasticjobFlags) (err error) {
	target, err := client.Nacos.Target()
	if err != nil {
		return err
	}
	d, err := elasticjob.Open(ctx, f.config)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, connect.Close(d.Close)) }()
	log := f.config.Logger
	for _, color := range sdk.Colors {
		process, err := external.StartClient(target.Nacos, f.service, color, log)
		if err != nil {
			return err
		}
		defer func() { // before the drainer closes, so that the last report is true
			stop, cancel := context.WithTimeout(context.WithoutCancel(ctx), connect.CloseTimeout)
			defer cancel()
			if err := process.Shutdown(stop); err != nil {
				log.Warn("failed to shut down the SDK client", "error", err)
			}
		}()
		if err := d.Follow(process); err != nil {
			return err
		}
	}
	log.Info("applying the rules to the ElasticJob servers; interrupt to stop", "service", f.service, "namespace", f.config.Namespace)
	return printStateChanges(ctx, client.Out, d.Status)
}

// printStateChanges prints the state of each job and colour when it changes.
func printStateChanges(ctx context.Context, out *printer.Printer, st func() elasticjob.Status) error {
	reported := map[string]string{}
	every := time.NewTicker(time.Second)
	defer every.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-every.C: // also before the first check: nothing is known yet
		}
		found := st()
		for _, s := range found.Jobs {
			key, now := s.Job+"/"+s.Color.String(), s.String()
			if found.Err != nil {
				now += ": " + status.Line(found.Err)
			}
			if reported[key] == now {
				continue
			}
			reported[key] = now
			if out.IsStructured() {
				if err := out.Encode(s); err != nil {
					return err
				}
				continue
			}
			out.Printf("%s\n", now)
			if warnings := strings.Join(s.Warnings, "; "); reported[s.Job] != warnings { // for both colours
				reported[s.Job] = warnings
				out.Printf("%s: warning: %s\n", s.Job, cmp.Or(warnings, "resolved"))
			}
		}
	}
}

// enableServers enables the servers again that were disabled.
func enableServers(ctx context.Context, client *session.Client, f elasticjobFlags) error {
	if !f.force {
		if err := external.CheckServiceNotInRelease(ctx, client, f.service); err != nil {
			return err
		}
	}
	n, err := elasticjob.Release(ctx, f.config)
	if err != nil {
		return err
	}
	if client.Out.IsStructured() {
		return client.Out.Encode(map[string]int{"enabled": n})
	}
	client.Out.Printf("re-enabled %d servers\n", n)
	return nil
}
