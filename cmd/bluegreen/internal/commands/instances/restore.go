package instances

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/registry/guard"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// restoreFlags contains the flags of registry restore.
type restoreFlags struct {
	registeredNames, instanceAddresses []string
	adminAddresses                     string
	editExpiryWait                     time.Duration
}

// nacosEditExpiry is the maximum time until Nacos forgets an edit: 60 s until the edit expires, and up
// to 5 s until the server checks it.
const nacosEditExpiry = 70 * time.Second

func newRestoreCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var f restoreFlags
	cmd := &cobra.Command{
		Use: "restore SERVICE", Short: "Remove edits of instances that were made in the Nacos console",
		Long: `This command removes the weight, enabled flag and metadata that were set for instances of a
service in the Nacos console. The values that the processes register apply again. A process
reports such an edit as "registry: overridden".

Nacos needs about a minute; until then the edit still applies.`,
		Example: "bluegreen registry restore order --instance 10.0.0.7:20000",
		Args:    usage.ExactArgs("SERVICE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return removeConsoleEdits(cmd.Context(), client, args[0], f)
		},
	}
	flags := cmd.Flags()
	flags.StringSliceVar(&f.registeredNames, "record", nil, "names under which the service is registered, such as providers:org.example.Order:: (default: SERVICE)")
	flags.StringSliceVar(&f.instanceAddresses, "instance", nil, "ip:port of the instances (default: all)")
	flags.StringVar(&f.adminAddresses, "admin", "", "host:port[,host:port] of the admin API (default: the address of --registry)")
	flags.DurationVar(&f.editExpiryWait, "wait", nacosEditExpiry, "time that Nacos needs to remove an edit")
	return client.Bind(cmd, session.ReadOnlyFlags)
}

func removeConsoleEdits(ctx context.Context, client *session.Client, service string, f restoreFlags) error {
	target, api, err := openAdminAPI(client, f.adminAddresses)
	if err != nil {
		return err
	}
	if len(f.registeredNames) == 0 {
		f.registeredNames = []string{service}
	}
	edited := map[string][]guard.Instance{}
	for _, record := range f.registeredNames {
		list, err := api.List(ctx, target.RegistryGroup, record)
		if err != nil {
			return err
		}
		edited[record] = slices.DeleteFunc(list, func(i guard.Instance) bool {
			return len(f.instanceAddresses) > 0 && !slices.Contains(f.instanceAddresses, i.Address())
		})
	}
	if countInstances(edited) == 0 {
		return exit.Usagef("no matching instance is registered under the names %q", f.registeredNames)
	}
	return expireEditsAndWait(ctx, client.Out, target, edited, f.editExpiryWait)
}

// expireEditsAndWait makes Nacos forget the edits of instances, waits, and repeats the request. The
// repetition makes Nacos build its lists again. It also covers an instance that has registered
// again during the wait, which cancels the first request.
func expireEditsAndWait(ctx context.Context, out *printer.Printer, target connect.Target, edited map[string][]guard.Instance, wait time.Duration) error {
	if err := requestEditExpiry(target, edited); err != nil {
		return err
	}
	out.Printf("%d instances: Nacos discards their edits within %s\n", countInstances(edited), cmp.Or(wait, nacosEditExpiry))
	if !pause.For(ctx, wait) {
		return context.Cause(ctx)
	}
	return requestEditExpiry(target, edited)
}

func countInstances(byRecord map[string][]guard.Instance) (n int) {
	for _, list := range byRecord {
		n += len(list)
	}
	return n
}

// requestEditExpiry makes Nacos forget the edits of instances, by record.
func requestEditExpiry(t connect.Target, edited map[string][]guard.Instance) error {
	client, end, err := t.RegistryReader().Open()
	if err != nil {
		return err
	}
	defer end()
	for record, list := range edited {
		var instances []model.Instance
		for _, i := range list {
			instances = append(instances, model.Instance{Ip: i.IP, Port: uint64(i.Port), ClusterName: i.Cluster, Weight: i.Weight, Metadata: i.Metadata})
		}
		if err := client.ForgetEdits(t.RegistryGroup, record, instances); err != nil {
			return err
		}
	}
	return nil
}

// openAdminAPI returns the target that the flags configure and its admin API, see [connect.Target.RegistryAdmin].
func openAdminAPI(client *session.Client, addresses string) (connect.Target, *guard.Admin, error) {
	target, err := client.Nacos.Target()
	if err != nil {
		return connect.Target{}, nil, err
	}
	api, err := target.RegistryAdmin(addresses)
	return target, api, err
}
