package instances

import (
	"context"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/external"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/registry/guard"
	"github.com/bluegreen-go/bluegreen/registry"
)

// guardFlags contains the flags of registry guard.
type guardFlags struct {
	registeredNames              []string
	colors                       external.ColorFlags
	adminAddresses               string
	pollInterval, editExpiryWait time.Duration
	fullWeight                   int
	allowNeutral, shouldRestore  bool
	force                        bool
	onInstanceEdited             func(record string, e guard.Edit)
	service, channel             string // exactly one is set
	configNamespace              string
}

func newGuardCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var f guardFlags
	cmd := &cobra.Command{
		Use: "guard [SERVICE]", Short: "Make instances without the SDK follow the rules, until interrupted",
		Long: `This command runs for a service whose instances have no SDK, such as a Java provider, or with
--channel for all such services of a channel. It finds their records in Nacos, sets the enabled
flag, weight and metadata of the instances by the rules, and reports their versions and restarts.
During a release it also keeps a routing rule, by which a Dubbo service calls its own colour.
On exit it changes nothing; --release restores the instances' own values and removes the rule.

The instances register their service, colour and version as the metadata bg.service, bg.color and
bg.version. Otherwise --color-by, or --blue and --green, assign them to the colours, and there is
no routing rule. docs/java.md says what to set, and what does not work without the SDK.`,
		Example: "bluegreen registry guard --channel checkout\nbluegreen registry guard stock --color-by metadata:zone\nbluegreen registry guard stock --release",
		Args:    usage.AtMostArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.setSubject(args); err != nil {
				return err
			}
			f.onInstanceEdited = func(record string, e guard.Edit) {
				g.Out.Printf("%s  %s  enabled=%t weight=%g%s\n", record, e.Address(), e.Enabled, e.Weight, strings.TrimRight(" "+e.Metadata[registry.KeyColor], " "))
			}
			return runGuard(cmd.Context(), client, f)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&f.channel, "channel", "", "in place of SERVICE: each service of this channel whose instances have a colour and no SDK")
	flags.StringSliceVar(&f.registeredNames, "record", nil, "names under which the service is registered, such as providers:org.example.Order:: (default: search the registry)")
	flags.StringVar(&f.configNamespace, "config-namespace", "", "namespace id of Dubbo's configuration centre (default: the namespace of the registry)")
	flags.StringVar(&f.colors.ColorSource, "color-by", "", "read the colour from this key of the instance metadata, given as metadata:KEY (default: metadata:bg.color)")
	flags.StringSliceVar(&f.colors.Blue, "blue", nil, "blue instances: IP addresses, ip:port or CIDR ranges; the most specific entry wins")
	flags.StringSliceVar(&f.colors.Green, "green", nil, "green addresses, in the same form as --blue")
	flags.StringVar(&f.adminAddresses, "admin", "", "host:port[,host:port] of the admin API (default: the address of --registry)")
	flags.DurationVar(&f.pollInterval, "poll", time.Second, "interval between two reads of the instances")
	flags.IntVar(&f.fullWeight, "full-weight", registry.FullWeight, "registry weight for instances of the colour with the larger share, 1 to 10000")
	flags.BoolVar(&f.allowNeutral, "allow-neutral", false, "accept instances without a colour; they are never drained")
	flags.BoolVar(&f.shouldRestore, "release", false, "restore the values that the instances registered, and exit")
	flags.DurationVar(&f.editExpiryWait, "wait", nacosEditExpiry, "with --release: time that Nacos needs to remove an edit")
	flags.BoolVar(&f.force, "force", false, "with --release: proceed even if the service is in an active channel")
	return client.Bind(cmd, session.ReadOnlyFlags)
}

// setSubject checks that the command line names either a service or a channel.
func (f *guardFlags) setSubject(args []string) error {
	switch {
	case len(args) == 0 && f.channel == "":
		return exit.Usagef("registry guard: SERVICE is missing; name a service, or set --channel")
	case f.channel != "" && len(args)+len(f.registeredNames) > 0:
		return exit.Usagef("registry guard: --channel cannot be combined with SERVICE or --record")
	case len(args) > 0:
		f.service = args[0]
	}
	return nil
}

// buildConfig checks the flags and returns the configuration.
func (f *guardFlags) buildConfig(group string) (guard.Config, error) {
	if f.fullWeight < 1 || f.fullWeight > 10000 {
		return guard.Config{}, exit.Usagef("--full-weight %d: want 1 to 10000", f.fullWeight)
	}
	if f.pollInterval <= 0 {
		return guard.Config{}, exit.Usagef("--poll %s: want more than 0", f.pollInterval)
	}
	colorOf, err := f.colors.Parse()
	return guard.Config{
		Group: group, Records: f.registeredNames, ColorOf: colorOf, Poll: f.pollInterval,
		FullWeight: f.fullWeight, AllowNeutral: f.allowNeutral, Edited: f.onInstanceEdited,
	}, err
}

// runGuard connects to Nacos, and manages or restores the instances.
func runGuard(ctx context.Context, client *session.Client, f guardFlags) error {
	target, err := client.Nacos.Target()
	if err != nil {
		return err
	}
	cfg, err := f.buildConfig(target.RegistryGroup)
	if err != nil {
		return err
	}
	api, err := target.RegistryAdmin(f.adminAddresses)
	if err != nil {
		return err
	}
	s := &guardSet{client: client, flags: f, target: target, api: api, cfg: cfg}
	defer s.close()
	if err := s.open(ctx); err != nil {
		return err
	}
	return target.RegistryReader().UseDubboRules(f.configNamespace, func(rules store.DubboRules) error {
		s.cfg.DubboRules = rules
		if f.shouldRestore {
			return s.restore(ctx)
		}
		return s.manage(ctx)
	})
}
