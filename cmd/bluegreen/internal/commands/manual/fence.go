package manual

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Variables that a release sets for its deployment command.
const (
	envChannel = "BLUE_GREEN_CHANNEL"
	envFence   = "BLUE_GREEN_FENCE"
)

func newFenceCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	return client.Bind(&cobra.Command{
		Use: "fence", Short: "In a deployment script: fail if the deployment is outdated",
		Long: `This command compares BLUE_GREEN_FENCE with the release of BLUE_GREEN_CHANNEL. It exits 5 if the
release has changed since the deployment began, for example by an abort. Call it before each
change that a deployment script makes. "bluegreen wait --drained" and "bluegreen batch next"
make the same check if these variables are set.`,
		Example: "bluegreen fence || exit 1",
		Args:    usage.ExactArgs(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			channel := value.Getenv(envChannel)
			if channel == "" || value.Getenv(envFence) == "" {
				return exit.Usagef("fence: environment variable %s or %s is not set; a release sets both when it runs deploy.command", envChannel, envFence)
			}
			return withDeploymentStore(cmd.Context(), client, func(s *store.Store) error { return checkFence(cmd.Context(), s, channel) })
		},
	}, session.ReadOnlyFlags)
}

// checkFence returns an error if this process belongs to an outdated deployment of the channel.
func checkFence(ctx context.Context, s *store.Store, channel string) error {
	text := value.Getenv(envFence)
	if text == "" || value.Getenv(envChannel) != channel {
		return nil
	}
	fence, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return exit.Usagef("%s: %q is not a whole number", envFence, text)
	}
	rec, err := release.NewRunner(s).Get(ctx, channel)
	if err != nil || rec.Revision == fence {
		return err
	}
	return fmt.Errorf("the deployment with fence %d is outdated and must stop: release %s is %s at revision %d: %w",
		fence, rec.Release(), rec.State.Status, rec.Revision, sdk.ErrConflict)
}

// firstReadLimit is how long a command in a deployment repeats its first read.
const firstReadLimit = time.Minute

// withDeploymentStore is like [session.Client.WithStore], but in a deployment it first waits until Nacos
// answers. Other commands end if their first read fails, because the address may be wrong. Here, one slow
// answer would then fail a release or a rollback.
func withDeploymentStore(ctx context.Context, client *session.Client, f func(*store.Store) error) error {
	return client.WithStore(ctx, func(s *store.Store, _ *connect.Connection) error {
		for deadline := time.Now().Add(firstReadLimit); value.Getenv(envFence) != ""; {
			_, err := s.Load(ctx, catalog.Index)
			if err == nil {
				break
			}
			if errors.Is(err, sdk.ErrPermanent) || time.Now().After(deadline) || !pause.For(ctx, time.Second) {
				return err
			}
		}
		return f(s)
	})
}
