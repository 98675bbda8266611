package instances

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/external"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/registry/guard"
	"github.com/bluegreen-go/bluegreen/sdk"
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
	service                      string
}

func newGuardCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var f guardFlags
	cmd := &cobra.Command{
		Use: "guard SERVICE", Short: "Make instances without the SDK follow the rules, until interrupted",
		Long: `This command runs next to a service whose instances have no SDK, such as a Java provider. It
sets their enabled flag, weight and metadata by the rules, through the admin API of Nacos, and
reports their versions and restarts. On exit it leaves the instances unchanged; --release
restores their own values.

The instances register their colour and version as the metadata bg.color and bg.version.
Otherwise --color-by, or --blue and --green, assign them to the colours. docs/registry.md says
what to set, and what does not work without the SDK.`,
		Example: "bluegreen registry guard stock\nbluegreen registry guard stock --color-by metadata:zone\nbluegreen registry guard stock --release",
		Args:    usage.ExactArgs("SERVICE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			f.service = args[0]
			f.onInstanceEdited = func(record string, e guard.Edit) {
				g.Out.Printf("%s  %s  enabled=%t weight=%g%s\n", record, e.Address(), e.Enabled, e.Weight, strings.TrimRight(" "+e.Metadata[registry.KeyColor], " "))
			}
			if f.shouldRestore {
				return restoreManagedInstances(cmd.Context(), client, f)
			}
			return manageInstances(cmd.Context(), client, f)
		},
	}
	flags := cmd.Flags()
	flags.StringSliceVar(&f.registeredNames, "record", nil, "names under which the service is registered, such as providers:org.example.Order:: (default: SERVICE)")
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

// manageInstances applies the rules to external instances until ctx ends. It runs one guard for each colour.
func manageInstances(ctx context.Context, client *session.Client, f guardFlags) error {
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
	if len(f.registeredNames) == 0 {
		f.registeredNames = []string{f.service}
	}
	for _, record := range f.registeredNames { // reports a wrong address or API at once
		if _, err := api.List(ctx, cfg.Group, record); err != nil {
			return err
		}
	}
	log := client.Out.Logger()
	var clients []*sdk.Client
	defer func() {
		for _, c := range clients {
			stop, cancel := context.WithTimeout(context.WithoutCancel(ctx), connect.CloseTimeout)
			if err := c.Shutdown(stop); err != nil {
				log.Warn("failed to shut down the SDK client", "error", err)
			}
			cancel()
		}
	}()
	for _, color := range sdk.Colors {
		process, err := external.StartClient(target.Nacos, f.service, color, log)
		if err != nil {
			return err
		}
		clients = append(clients, process)
		guard.Start(process, api, cfg)
	}
	log.Info("applying the rules to the instances; interrupt to stop", "service", f.service, "records", f.registeredNames)
	<-ctx.Done()
	return nil
}

// restoreManagedInstances restores external instances to their state before the guard.
func restoreManagedInstances(ctx context.Context, client *session.Client, f guardFlags) error {
	target, api, err := openAdminAPI(client, f.adminAddresses)
	if err != nil {
		return err
	}
	if !f.force {
		if err := external.CheckServiceNotInRelease(ctx, client, f.service); err != nil {
			return err
		}
	}
	if len(f.registeredNames) == 0 {
		f.registeredNames = []string{f.service}
	}
	edited := map[string][]guard.Instance{}
	for _, record := range f.registeredNames {
		list, err := api.List(ctx, target.RegistryGroup, record)
		if err != nil {
			return err
		}
		edits := guard.Release(list)
		for _, e := range edits {
			if err := api.Edit(ctx, target.RegistryGroup, record, e); err != nil {
				return err
			}
			f.onInstanceEdited(record, e)
		}
		if len(edits) > 0 {
			list, err = api.List(ctx, target.RegistryGroup, record) // with the instances' own metadata
			if err != nil {
				return err
			}
			edited[record] = slices.DeleteFunc(list, func(i guard.Instance) bool {
				return !slices.ContainsFunc(edits, func(e guard.Edit) bool { return e.Address() == i.Address() && e.Cluster == i.Cluster })
			})
		}
	}
	if len(edited) == 0 {
		return nil
	}
	if err := expireEditsAndWait(ctx, client.Out, target, edited, f.editExpiryWait); err != nil {
		return fmt.Errorf("the instances are restored, but Nacos may still store the edits; run bluegreen registry restore: %w", err)
	}
	return nil
}
