package jobs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/jobstatus"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/job"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// jobReader reads the jobs of all services under the present rules.
type jobReader struct {
	jobstatus.Coordinator

	rules    *sdk.Rules
	progress *printer.Activity
}

// withJobReader connects to Nacos, calls f, and disconnects. group is the value of --job-group.
func withJobReader(ctx context.Context, client *session.Client, group string, f func(*jobReader) error) error {
	reader := *client
	reader.IsDryRun = false // a dry run of the store concerns other documents
	return reader.WithStore(ctx, func(s *store.Store, conn *connect.Connection) error {
		rules, err := s.Rules(ctx)
		if err != nil {
			return err
		}
		for _, p := range rules.Problems() {
			client.Out.Logf("warning: ignoring a part of the rules: %v\n", p)
		}
		if conn.Jobs != nil {
			return f(&jobReader{conn.Jobs, rules, reader.Activity})
		}
		target, err := client.Nacos.Target()
		if err != nil {
			return err
		}
		c, err := connect.OpenJobs(target.Nacos, group)
		if err != nil {
			return err
		}
		return errors.Join(f(&jobReader{c, rules, reader.Activity}), connect.Close(c.Close))
	})
}

// readStatus returns the status of a job, even if its processes have not agreed on it yet.
func (c *jobReader) readStatus(ctx context.Context, service, name string) (*jobStatus, error) {
	s, err := jobstatus.Read(ctx, c.Coordinator, c.rules, service, name)
	return (*jobStatus)(s), c.explainUnknownJob(ctx, service, name, err)
}

// explainUnknownJob adds the names of the existing jobs to the error for an unknown job.
func (c *jobReader) explainUnknownJob(ctx context.Context, service, name string, err error) error {
	if !errors.Is(err, job.ErrNoJob) {
		return err
	}
	ids, listed := c.Jobs(ctx)
	if listed != nil {
		return errors.Join(err, listed)
	}
	var all, own []string
	for _, id := range ids {
		s, n := jobstatus.SplitID(id)
		all = append(all, s+" "+n)
		if id == job.DataID(service, n) {
			own = append(own, n)
		}
	}
	switch {
	case slices.Contains(own, name):
		return fmt.Errorf("service %[1]s, job %[2]s: the processes have not agreed on the job's definition yet; see bluegreen job status %[1]s %[2]s", service, name)
	case len(own) > 0:
		return fmt.Errorf("%w; the jobs of service %s are: %s", err, service, strings.Join(own, ", "))
	case len(all) > printer.MaxListedItems:
		all = append(all[:printer.MaxListedItems], fmt.Sprintf("and %d more", len(all)-printer.MaxListedItems))
	case len(all) == 0:
		return fmt.Errorf("%w, and no process has registered any job; check --namespace and --job-group", err)
	}
	return fmt.Errorf("%w; the existing jobs are: %s", err, strings.Join(all, ", "))
}
