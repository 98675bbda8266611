// Package external has the common parts of the commands that follow the rules on behalf of programs
// without the SDK: registry guard and job elasticjob.
//
// For an external instance, this package finds its records in Nacos. Package internal/registry/guard edits and reports them, and
// writes the routing rule for the instance's calls. Package internal/control/fleet then counts the instance in place of
// the process that guards it.
package external

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// StartClient returns a client that follows the rules like a process of the colour.
func StartClient(cfg nacos.Config, service string, color sdk.Color, log *slog.Logger) (*sdk.Client, error) {
	cfg.Logger = log
	n, err := nacos.Open(cfg)
	if err != nil {
		return nil, exit.AsUsageError(err)
	}
	host, err := os.Hostname()
	if err != nil {
		host = "unknown"
	}
	id := sdk.Identity{Service: service, Color: color, Version: sdk.Guarded, Host: host, PID: os.Getpid()}
	client, err := sdk.NewClient(id, n, sdk.WithReporter(n.Reporter()), sdk.WithLogger(log), sdk.WithLastGoodFile(""))
	if err != nil {
		ctx, cancel := context.WithTimeout(context.Background(), connect.CloseTimeout)
		defer cancel()
		return nil, exit.AsUsageError(errors.Join(err, n.Close(ctx)))
	}
	client.OnShutdown(sdk.StopClients, "nacos", n.Close)
	return client, nil
}

// CheckServiceNotInRelease returns an error if the service is in an active channel.
func CheckServiceNotInRelease(ctx context.Context, client *session.Client, service string) error {
	return client.WithStore(ctx, func(s *store.Store, _ *connect.Connection) error {
		ix, err := s.Index(ctx)
		if err != nil {
			return err
		}
		if channel := ix.Owners[service]; channel != "" {
			return &transition.RuleError{Channel: channel, Rule: transition.RuleStepOrder, Detail: message.Text(fmt.Sprintf("the channel is active and contains service %s; finish its release first, or add --force", service))}
		}
		return nil
	})
}
