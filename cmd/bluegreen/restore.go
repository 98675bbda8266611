package main

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/internal/pause"
	"github.com/bluegreen-go/bluegreen/registry/guard"
)

// restoreFlags contains the flags of registry restore.
type restoreFlags struct {
	records, instances []string
	admin              string
	wait               time.Duration
}

// forgetTime is the maximum time until Nacos forgets an edit: 60 s until the edit expires, and up
// to 5 s until the server checks it.
const forgetTime = 70 * time.Second

func (a *app) restoreCommand() *cobra.Command {
	var f restoreFlags
	cmd := &cobra.Command{
		Use: "restore SERVICE", Short: "Remove edits of instances that were made in the Nacos console",
		Long: `Restore removes the weight, enabled flag and metadata that were set for instances of a
service in the Nacos console. The values that the processes register apply again. A process
reports such an edit as "registry: overridden".

Nacos needs about a minute; until then the edit still applies.`,
		Args: args("SERVICE"),
		RunE: func(cmd *cobra.Command, args []string) error { return a.restore(cmd.Context(), args[0], f) },
	}
	flags := cmd.Flags()
	flags.StringSliceVar(&f.records, "record", nil, "names under which the service is registered, such as providers:org.example.Order:: (default: SERVICE)")
	flags.StringSliceVar(&f.instances, "instance", nil, "ip:port of the instances (default: all)")
	flags.StringVar(&f.admin, "admin", "", "host:port[,host:port] of the admin API (default: that of --registry)")
	flags.DurationVar(&f.wait, "wait", forgetTime, "time that Nacos needs to remove an edit")
	return cmd
}

func (a *app) restore(ctx context.Context, service string, f restoreFlags) error {
	target, api, err := a.registryAdmin(f.admin)
	if err != nil {
		return err
	}
	if len(f.records) == 0 {
		f.records = []string{service}
	}
	edited := map[string][]guard.Instance{}
	for _, record := range f.records {
		list, err := api.List(ctx, target.RegistryGroup, record)
		if err != nil {
			return err
		}
		edited[record] = slices.DeleteFunc(list, func(i guard.Instance) bool {
			return len(f.instances) > 0 && !slices.Contains(f.instances, i.Address())
		})
	}
	if countInstances(edited) == 0 {
		return usagef("no such instance is registered under %q", f.records)
	}
	return a.expireEdits(ctx, target, edited, f.wait)
}

// expireEdits makes Nacos forget the edits of instances, waits, and repeats the request. The
// repetition makes Nacos build its lists again. It also covers an instance that has registered
// again during the wait, which cancels the first request.
func (a *app) expireEdits(ctx context.Context, target Target, edited map[string][]guard.Instance, wait time.Duration) error {
	if err := target.forget(edited); err != nil {
		return err
	}
	a.printf("%d instances: Nacos forgets their edits within %s\n", countInstances(edited), cmp.Or(wait, forgetTime))
	if !pause.For(ctx, wait) {
		return context.Cause(ctx)
	}
	return target.forget(edited)
}

func countInstances(byRecord map[string][]guard.Instance) (n int) {
	for _, list := range byRecord {
		n += len(list)
	}
	return n
}

// forget makes Nacos forget the edits of instances, by record.
func (t Target) forget(edited map[string][]guard.Instance) error {
	client, end, err := t.records().Open()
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
