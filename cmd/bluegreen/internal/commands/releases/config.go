package releases

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/configfile"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/input"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func newConfigCommand(g *session.Globals) *cobra.Command {
	r := newRunner(g.NewClient())
	var document plan.Config
	var f applyFlags
	cmd := &cobra.Command{
		Use: "apply CHANNEL FILE", Short: "Release the new content of one configuration document",
		Long: `This command shows which keys change, and releases the file with the default ramp and gates. It
restarts nothing, so the services of the channel that read the document must be able to reload it.
The document is in the namespace of the registry, and its type is the extension of its data ID or
of the file. If the command is interrupted, run it again. It exits 0 if nothing changes.

For several documents, new code or another ramp, write a plan with the field config.`,
		Example: "bluegreen config apply checkout order.yaml",
		Args:    usage.ExactArgs("CHANNEL", "FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			document.File, document.DataID = args[1], cmp.Or(document.DataID, filepath.Base(args[1]))
			stage, err := newConfigStage(args[0], document)
			if err != nil {
				return err
			}
			return applyConfig(cmd.Context(), r.forStage(stage), stage, f)
		},
	}
	cmd.Flags().StringVar(&document.DataID, "data-id", "", "data ID of the document (default: the name of the file)")
	cmd.Flags().StringVar(&document.Group, "config-group", appconfig.DefaultGroup, "Nacos group of the document")
	cmd.Flags().StringVar(&document.Type, "type", "", "format of the file; text skips the syntax check (default: the extension)")
	f.addBeginFlags(cmd)
	return usage.NewParentCommand("config", "Release configuration documents", r.bindCommand(cmd, session.RunReleaseFlags|session.FlagDryRun))
}

const configPlanFormat = `apiVersion: %s
channel: %q
release: config-%s
config: [{dataId: %q, group: %q, file: %q, type: %q}]
`

// newConfigStage returns the plan for one document, with its content.
func newConfigStage(channel string, c plan.Config) (*input.Stage, error) {
	text := fmt.Sprintf(configPlanFormat, sdk.APIVersion, channel, time.Now().UTC().Format("20060102-150405"), c.DataID, c.Group, c.File, c.Type)
	p, err := plan.Parse(text)
	if field, ok := errors.AsType[*sdk.FieldError](err); ok { // the lines of this plan mean nothing to the operator
		return nil, exit.Usagef("%s: %w", c.File, field.Err)
	} else if err != nil {
		return nil, exit.AsUsageError(err)
	}
	stage := &input.Stage{Plan: p, PlanText: text}
	return stage, input.ReadConfigFiles(".", []*input.Stage{stage})
}

// applyConfig begins the release of one document, or continues the release of the same content.
func applyConfig(ctx context.Context, r *runner, stage *input.Stage, f applyFlags) error {
	return r.withReleaseRunner(ctx, func(s *store.Store, releases *release.Runner) error {
		previews, err := configfile.NewPreviews(ctx, releases, stage.Plan)
		if err != nil {
			return err
		}
		p := &previews[0]
		p.Write(r.client.Out.Stderr)
		findSameContent := func(ctx context.Context) (*record.Record, error) {
			rec, err := releases.Get(ctx, stage.Channel)
			isRunning := err == nil && !rec.State.Over() && rec.ParsedPlan().IsConfigOnly() &&
				slices.ContainsFunc(rec.Facts.Config, func(c record.ConfigChange) bool { return c.Name == p.Name && c.After == p.After })
			if isRunning && !f.shouldReplace {
				return rec, nil
			}
			return nil, nil
		}
		b := &beginning{r.client, s, releases, stage, f}
		_, err = b.beginInTurn(ctx, findSameContent, func(flags ...string) string { return "this command with " + strings.Join(flags, " ") })
		if err != nil {
			return r.acceptUnchanged(err)
		}
		if r.client.IsDryRun {
			return nil
		}
		return r.runToEnd(ctx, s, releases, stage.Channel)
	})
}

// acceptUnchanged makes it a success that there is nothing to release, so that a generator can always
// call the command.
func (r *runner) acceptUnchanged(err error) error {
	if errors.Is(err, release.ErrUnchanged) {
		return r.client.Out.EncodeIfStructured(map[string]bool{"unchanged": true}, nil)
	}
	return err
}

// checkSameConfigFiles returns an error if a file has changed since an earlier stage has released it.
func checkSameConfigFiles(earlier *record.Record, contents map[string]string) error {
	for _, c := range earlier.ParsedPlan().Config {
		var released []string
		for _, change := range earlier.Facts.Config {
			if change.DataID == c.DataID && change.Group == cmp.Or(c.Group, appconfig.DefaultGroup) && change.After != "" {
				released = append(released, change.After)
			}
		}
		if content, isUsed := contents[c.File]; isUsed && len(released) > 0 && !slices.Contains(released, appconfig.Hash(content)) {
			return fmt.Errorf("stage %s: %w: it has released another content of %s; release the file under a new release name", earlier.Stage, record.ErrNotPassed, c.File)
		}
	}
	return nil
}
