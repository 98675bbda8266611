package setup

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
)

func newSettingsCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var jitter time.Duration
	cmd := &cobra.Command{
		Use: "settings", Short: "Show or change settings that all processes share",
		Example: "bluegreen settings\nbluegreen settings --jitter-max 10s",
		Args:    usage.ExactArgs(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			return client.WithStore(cmd.Context(), func(s *store.Store, c *connect.Connection) error {
				if cmd.Flags().Changed("jitter-max") {
					if err := s.SetJitter(cmd.Context(), jitter); err != nil {
						return exit.AsUsageError(err)
					}
				}
				ix, err := s.Index(cmd.Context())
				if err != nil {
					return err
				}
				if g.Out.IsStructured() {
					return g.Out.Encode(map[string]string{"jitterMax": ix.Settings.Jitter().String()})
				}
				reports, err := c.Backend.Agents(cmd.Context())
				if err != nil {
					return err
				}
				byRelease := ""
				if ix.Settings.JitterMax == nil {
					byRelease = fmt.Sprintf("  (each release chooses a value from the number of processes: currently %s for %d processes)", status.ReleaseJitter(ix.Settings, reports), len(reports))
				}
				g.Out.Printf("jitter-max  %s%s\n", ix.Settings.Jitter(), byRelease)
				for _, f := range printer.JitterAdvice(ix.Settings, reports) {
					fmt.Fprintln(g.Out.Stderr, f)
				}
				return nil
			})
		},
	}
	cmd.Flags().DurationVar(&jitter, "jitter-max", 0, "longest random delay before registry writes and reports")
	return client.Bind(cmd, session.WriteFlags|session.FlagDryRun)
}
