package instances

import (
	"cmp"
	"context"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
)

func newJavaCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var applications []string
	var namespace string
	var remove bool
	cmd := &cobra.Command{
		Use: "java CHANNEL", Short: "Make Java Dubbo services keep their calls on the colour of the request",
		Long: `This command publishes a rule for Dubbo's condition router for each Java application that calls
services of the channel, and makes dubbo-go callers with the SDK send the attachment that the
rules match. The list replaces the previous one. Run it again after the services of the channel
have changed. A service under registry guard needs it only for its calls to other channels.

The rules are in the group dubbo of the Nacos where services register. The command never changes
a rule that it has not written. docs/java.md describes the guarantees for calls through Java.`,
		Example: "bluegreen registry java checkout --applications cart,search",
		Args:    usage.ExactArgs("CHANNEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if remove == (len(applications) > 0) {
				return exit.Usagef("registry java: set either --applications or --remove")
			}
			return client.ChangeChannel(cmd.Context(), func(s *store.Store) (store.Doc, error) {
				return setJavaRouting(cmd.Context(), client, s, args[0], namespace, applications)
			})
		},
	}
	cmd.Flags().StringSliceVar(&applications, "applications", nil, "Java applications that call services of the channel, by dubbo.application.name")
	cmd.Flags().StringVar(&namespace, "config-namespace", "", "namespace id of the applications' configuration centre (default: the namespace of the registry)")
	cmd.Flags().BoolVar(&remove, "remove", false, "remove the channel from all Dubbo routing rules, and stop sending the routing attachment")
	return client.Bind(cmd, session.PublishFlags)
}

func setJavaRouting(ctx context.Context, client *session.Client, s *store.Store, channel, namespace string, applications []string) (store.Doc, error) {
	target, err := client.Nacos.Target()
	if err != nil {
		return store.Doc{}, err
	}
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return doc, err
	}
	if doc.Java != nil && len(applications) == 0 {
		namespace = cmp.Or(namespace, doc.Java.Namespace)
	}
	err = target.RegistryReader().UseDubboRules(namespace, func(rules store.DubboRules) (err error) {
		doc, err = s.SetJavaRouting(ctx, channel, applications, rules)
		return err
	})
	return doc, err
}
