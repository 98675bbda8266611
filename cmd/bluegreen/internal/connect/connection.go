// Package connect turns flags and environment variables into connections to Nacos and RocketMQ.
package connect

import (
	"cmp"
	"context"
	"fmt"
	"log"
	"log/slog"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/jobstatus"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	jobnacos "github.com/bluegreen-go/bluegreen/job/nacos"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// Connection is the connection of a command to its servers.
type Connection struct {
	Backend store.Backend
	// Instances returns the instances of a service that callers may see.
	Instances func(ctx context.Context, service string) ([]status.Instance, error)
	// InstancesByService returns the same for several services at once, for [store.WithRegistry]; nil if
	// releases do not check the registry.
	InstancesByService func(ctx context.Context, services []string) (map[string][]store.Instance, error)
	// Services returns the services in the registry; may be nil.
	Services func(context.Context) ([]string, error)
	// OpenBrokers replaces the connection to RocketMQ, for tests.
	OpenBrokers BrokerOpener
	// Jobs replaces the connection to the Nacos group of the jobs, for tests.
	Jobs jobstatus.Coordinator
	// DubboRules replaces the routing rules of Java applications, for tests.
	DubboRules store.DubboRules
	// Close ends the connection; may be nil.
	Close func(context.Context) error
}

// CloseTimeout is the time limit for closing a connection.
const CloseTimeout = 3 * time.Second

// Close calls the function that closes a connection, with [CloseTimeout]. The function may be nil.
func Close(closeConnection func(context.Context) error) error {
	if closeConnection == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), CloseTimeout)
	defer cancel()
	return closeConnection(ctx)
}

// Opener connects to the servers of a target, like [Open].
type Opener func(ctx context.Context, t Target) (*Connection, error)

// Open connects to Nacos.
func Open(_ context.Context, t Target) (*Connection, error) {
	n, err := OpenNacos(t.Nacos)
	if err != nil {
		return nil, err
	}
	r := t.RegistryReader()
	r.Reports, r.Rules = n, &t.Nacos
	return &Connection{Backend: n, Instances: r.Instances, InstancesByService: r.InstancesByService, Services: r.Services, Close: n.Close}, nil
}

// OpenNacos connects to one group of Nacos. The client logs only errors.
func OpenNacos(cfg nacos.Config) (*nacos.Nacos, error) {
	cfg.Logger = newErrorLogger()
	n, err := nacos.Open(cfg)
	if err != nil {
		return nil, exit.AsUsageError(err)
	}
	return n, nil
}

// OpenJobs connects to the Nacos group in which the processes keep their jobs. group is the value
// of the flag from [AddJobGroupFlag].
func OpenJobs(cfg nacos.Config, group string) (*jobnacos.Coordinator, error) {
	cfg.Group, cfg.Logger = cmp.Or(group, cfg.Group), newErrorLogger()
	c, err := jobnacos.Open(cfg)
	if err != nil {
		return nil, exit.AsUsageError(err)
	}
	return c, nil
}

// AddJobGroupFlag adds the flag for the Nacos group in which the processes keep their jobs.
func AddJobGroupFlag(cmd *cobra.Command, group *string) *cobra.Command {
	cmd.Flags().StringVar(group, "job-group", "", "Nacos group of the jobs (default: --group followed by _JOB, "+jobnacos.Group+")")
	return cmd
}

// newErrorLogger writes to the output of package log, which a command that runs a release passes through its queue.
func newErrorLogger() *slog.Logger {
	return printer.SentenceLogger(slog.LevelError, func(_ time.Time, text string) { fmt.Fprintln(log.Writer(), text) })
}

// CheckWritable returns an error if a backend or a job coordinator can tell that Nacos answers but cannot write.
func CheckWritable(ctx context.Context, backend any) error {
	if b, ok := backend.(interface{ CheckWritable(context.Context) error }); ok {
		return b.CheckWritable(ctx)
	}
	return nil
}
