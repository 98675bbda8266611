package readme

import (
	"context"
	"os/exec"

	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/line"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// Submit runs a job on the version of the engine that its tenant has now.
func Submit(ctx context.Context, engine *line.Follower, tenant string, args ...string) error {
	// snippet: line unit
	unit, err := engine.Begin(ctx, func(name string) (string, bool) { return tenant, name == "tenant" })
	if err != nil {
		return err
	}
	defer unit.End()
	return exec.CommandContext(ctx, unit.Value("home")+"/bin/spark-submit", args...).Run()
	// end snippet
}

// TakeUp goes on with jobs that a process has left which is gone.
func TakeUp(ctx context.Context, engine *line.Follower, pins []string, watch func(*line.Unit)) error {
	// snippet: line resume
	units, err := engine.Resume(ctx, pins...) // results of unit.Pin(), stored with each job
	if err != nil {
		return err
	}
	for _, unit := range units {
		go watch(unit) // calls unit.End when the job is over
	}
	// end snippet
	return nil
}

// Engine follows a line, and notes down its units in a group of their own.
func Engine(client *sdk.Client, cfg nacos.Config) (*line.Follower, error) {
	// snippet: line notes
	cfg.Group = sdk.Group + "_LINE"
	notes, err := nacos.Open(cfg)
	if err != nil {
		return nil, err
	}
	client.OnShutdown(sdk.StopClients, "notes", notes.Close)
	return line.Follow(client, "spark", line.WithNotes(notes)), nil
	// end snippet
}
