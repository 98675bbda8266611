package cli

import (
	"context"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/versionset"
)

// completionTimeout is the timeout for reading names from Nacos during completion. A shell that
// waits for Nacos is worse than one without completion.
const completionTimeout = 2 * time.Second

// addCompletion adds the completion of --output, and of the arguments of all commands.
func addCompletion(root *cobra.Command, g *session.Globals) {
	_ = root.RegisterFlagCompletionFunc("output", cobra.FixedCompletions(printer.Formats, cobra.ShellCompDirectiveNoFileComp)) // fails only for unknown flags
	completeArguments(root, g)
}

// completeArguments uses the placeholders in the usage lines of cmd and its subcommands: CHANNEL,
// LINE, COLOUR and FILE.
func completeArguments(cmd *cobra.Command, g *session.Globals) {
	for _, c := range cmd.Commands() {
		completeArguments(c, g)
	}
	if cmd.HasSubCommands() || cmd.ValidArgsFunction != nil {
		return
	}
	placeholders := usage.Placeholders(cmd.Use)
	cmd.ValidArgsFunction = func(cmd *cobra.Command, got []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(got) >= len(placeholders) {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		var names []string
		switch placeholders[len(got)] {
		case "CHANNEL":
			names = readCompletionNames(cmd.Context(), *g, func(ctx context.Context, s *store.Store) ([]string, error) { return s.Channels(ctx) })
		case "LINE":
			names = readCompletionNames(cmd.Context(), *g, func(ctx context.Context, s *store.Store) ([]string, error) { return versionset.New(s).Names(ctx) })
		case "COLOUR":
			names = []string{"blue", "green"}
		case "FILE":
			return []string{"yaml", "yml"}, cobra.ShellCompDirectiveFilterFileExt
		}
		return slices.DeleteFunc(names, func(name string) bool { return !strings.HasPrefix(name, prefix) }), cobra.ShellCompDirectiveNoFileComp
	}
}

// readCompletionNames reads names from Nacos without any output. It returns none if Nacos is unavailable.
func readCompletionNames(ctx context.Context, g session.Globals, read func(context.Context, *store.Store) ([]string, error)) (names []string) {
	if ctx == nil {
		ctx = context.Background()
	}
	ctx, cancel := context.WithTimeout(ctx, completionTimeout)
	defer cancel()
	g.Out = printer.New(io.Discard, io.Discard, nil)
	_ = g.NewClient().WithStore(ctx, func(s *store.Store, _ *connect.Connection) (err error) {
		names, err = read(ctx, s)
		return err
	})
	return names
}
