package main

import (
	"context"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/control/lines"
	"github.com/bluegreen-go/bluegreen/control/store"
)

// completeLimit is the timeout for reading names from Nacos during completion. A shell that waits
// for Nacos is worse than one without completion.
const completeLimit = 2 * time.Second

// complete adds completion of arguments to every command of the tree. It uses the words in the
// usage line: CHANNEL, LINE, COLOUR and FILE.
func (a *app) complete(cmd *cobra.Command) {
	for _, c := range cmd.Commands() {
		a.complete(c)
	}
	if cmd.HasSubCommands() || cmd.ValidArgsFunction != nil {
		return
	}
	words := usageWords(cmd.Use)
	cmd.ValidArgsFunction = func(cmd *cobra.Command, got []string, start string) ([]string, cobra.ShellCompDirective) {
		if len(got) >= len(words) {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		switch words[len(got)] {
		case "CHANNEL":
			return startingWith(start, a.names(cmd.Context(), (*store.Store).Channels)), cobra.ShellCompDirectiveNoFileComp
		case "LINE":
			return startingWith(start, a.names(cmd.Context(), lineNames)), cobra.ShellCompDirectiveNoFileComp
		case "COLOUR":
			return startingWith(start, []string{"blue", "green"}), cobra.ShellCompDirectiveNoFileComp
		case "FILE":
			return []string{"yaml", "yml"}, cobra.ShellCompDirectiveFilterFileExt
		}
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
}

// usageWords returns the upper-case words of a usage line, without brackets.
func usageWords(use string) []string {
	var words []string
	for word := range strings.FieldsSeq(use) {
		if word = strings.Trim(word, "[]"); word == strings.ToUpper(word) && !strings.HasPrefix(word, "-") {
			words = append(words, word)
		}
	}
	return words
}

func startingWith(start string, words []string) []string {
	return slices.DeleteFunc(words, func(w string) bool { return !strings.HasPrefix(w, start) })
}

func lineNames(s *store.Store, ctx context.Context) ([]string, error) { //nolint:revive // the order of a method
	return lines.New(s).Names(ctx)
}

// names reads names from Nacos. It returns none if Nacos is unavailable.
func (a *app) names(ctx context.Context, ask func(*store.Store, context.Context) ([]string, error)) []string {
	if ctx == nil {
		ctx = context.Background()
	}
	ctx, cancel := context.WithTimeout(ctx, completeLimit)
	defer cancel()
	quiet := *a
	quiet.streams.Err = io.Discard
	quiet.waits = waitFlags{}
	var names []string
	_ = quiet.withStore(ctx, func(s *store.Store, _ *Connection) error {
		var err error
		names, err = ask(s, ctx)
		return err
	})
	return names
}

// completeFlags adds completion for flags that have a fixed set of values.
func completeFlags(root *cobra.Command) {
	_ = root.RegisterFlagCompletionFunc("output", cobra.FixedCompletions(forms, cobra.ShellCompDirectiveNoFileComp)) // fails only for unknown flags
}
