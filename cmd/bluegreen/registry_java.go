package main

import (
	"cmp"
	"context"
	"errors"
	"log/slog"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/internal/javarule"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

func (a *app) javaCommand() *cobra.Command {
	var applications []string
	var namespace string
	var remove bool
	cmd := &cobra.Command{
		Use: "java CHANNEL", Short: "Make Java Dubbo services keep their calls on the colour of the request", Args: args("CHANNEL"),
		Long: `Java publishes a rule for Dubbo's condition router for each Java application that calls
services of the channel, and makes dubbo-go callers with the SDK send the attachment that
the rules match. The list replaces the previous one. Run it again after the services of
the channel have changed.

The rules are in the group dubbo of the Nacos where services register. The command never
changes a rule that it has not written. docs/registry.md says what holds through Java.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if remove == (len(applications) > 0) {
				return usagef("registry java: set either --applications or --remove")
			}
			return a.move(cmd.Context(), func(s *store.Store) (store.Doc, error) {
				return a.setJavaRouting(cmd.Context(), s, args[0], namespace, applications)
			})
		},
	}
	cmd.Flags().StringSliceVar(&applications, "applications", nil, "Java applications that call services of the channel, by dubbo.application.name")
	cmd.Flags().StringVar(&namespace, "config-namespace", "", "namespace id of the applications' configuration centre (default: that of the registry)")
	cmd.Flags().BoolVar(&remove, "remove", false, "remove the channel from all rules, and stop the attachment")
	return a.waits.add(cmd)
}

func (a *app) setJavaRouting(ctx context.Context, s *store.Store, channel, namespace string, applications []string) (store.Doc, error) {
	target, err := a.target.resolve()
	if err != nil {
		return store.Doc{}, err
	}
	cfg := target.registry()
	cfg.Group, cfg.Namespace = javarule.Group, cmp.Or(namespace, cfg.Namespace)
	cfg.Logger = slog.New(slog.NewTextHandler(a.streams.Err, &slog.HandlerOptions{Level: slog.LevelError}))
	rules, err := nacos.Open(cfg)
	if err != nil {
		return store.Doc{}, usageError{err}
	}
	doc, err := s.SetJavaRouting(ctx, channel, applications, rules)
	stop, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeLimit)
	defer cancel()
	return doc, errors.Join(err, rules.Close(stop))
}
