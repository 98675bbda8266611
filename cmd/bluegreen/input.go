package main

import (
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/internal/input/fields"
	"github.com/bluegreen-go/bluegreen/internal/input/ids"
	"github.com/bluegreen-go/bluegreen/internal/input/text"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

// typedFlag is a flag that accepts common variations of its value.
type typedFlag struct {
	pflag.Value

	clean func(string) (string, error) // returns the value in the form that Value accepts
}

// Set implements [pflag.Value].
func (f typedFlag) Set(typed string) error {
	clean, err := f.clean(typed)
	if err != nil {
		return err
	}
	return f.Value.Set(clean)
}

// String implements [pflag.Value]. It returns "" for empty values, so that the help omits them as
// defaults.
func (f typedFlag) String() string {
	switch s := f.Value.String(); s {
	case "0s", "[]":
		return ""
	default:
		return s
	}
}

// withBlanks lists the flags with list items that may contain blanks.
var withBlanks = []string{"job", "oidc-roles"}

// typedFlags makes all flags with lists and durations in the tree accept common variations of their
// values.
func typedFlags(cmd *cobra.Command) {
	for _, set := range []*pflag.FlagSet{cmd.PersistentFlags(), cmd.Flags()} {
		set.VisitAll(func(f *pflag.Flag) {
			if _, typed := f.Value.(typedFlag); typed {
				return
			}
			switch f.Value.Type() {
			case "duration":
				f.Value = typedFlag{f.Value, cleanDuration}
			case "stringSlice", "stringToString":
				split := value.Names
				if slices.Contains(withBlanks, f.Name) {
					split = value.List
				}
				f.Value = typedFlag{f.Value, func(typed string) (string, error) { return csvOf(split(typed)) }}
			}
		})
	}
	for _, c := range cmd.Commands() {
		typedFlags(c)
	}
}

func cleanDuration(typed string) (string, error) {
	d, err := value.Duration(typed)
	return d.String(), err
}

// csvOf returns a list in the form that the flags of pflag accept.
func csvOf(items []string) (string, error) {
	if len(items) == 0 {
		return "", nil
	}
	var b strings.Builder
	w := csv.NewWriter(&b)
	err := w.Write(items)
	w.Flush()
	return strings.TrimSuffix(b.String(), "\n"), errors.Join(err, w.Error())
}

// remember stores the channel of the command and the services that its flags name.
func (a *app) remember(cmd *cobra.Command, args []string) {
	a.channel, a.named = "", map[string][]string{}
	a.waits.quietFixed = cmd.Flags().Changed("quiet")
	a.waits.clientTimeoutFixed = cmd.Flags().Changed("client-timeout")
	if i := slices.Index(usageWords(cmd.Use), "CHANNEL"); 0 <= i && i < len(args) {
		a.channel = args[i]
	} else if f := cmd.Flags().Lookup("channel"); f != nil {
		a.channel = f.Value.String()
	}
	for _, item := range a.waits.replicas {
		service, _, _ := strings.Cut(item, "=")
		service, _, _ = strings.Cut(service, "/")
		a.named["replicas"] = append(a.named["replicas"], strings.TrimSpace(service))
	}
}

// checkNamed returns an error if a flag names a service that is not in the channel, because the
// flag would have no effect.
func (a *app) checkNamed(ctx context.Context, s *store.Store) error {
	if a.channel == "" || len(a.named) == 0 {
		return nil
	}
	doc, err := s.Document(ctx, a.channel)
	if err != nil {
		return nil //nolint:nilerr // the command itself says so
	}
	for _, flag := range slices.Sorted(maps.Keys(a.named)) {
		for _, name := range a.named[flag] {
			if !doc.Has(name) {
				return usagef("--%s: %w", flag, value.Unknown(name, "is no service of channel "+a.channel, doc.Services...))
			}
		}
	}
	return nil
}

// warnUnknown prints a warning for each service that is in no channel and has no process, with the
// most similar known service. It is not an error, because the service may be deployed later.
func (a *app) warnUnknown(ctx context.Context, s *store.Store, where string, services ...string) {
	if len(services) == 0 {
		return
	}
	known, err := s.KnownServices(ctx)
	if err != nil {
		return // without the names there is no warning
	}
	for _, name := range services {
		if !slices.Contains(known, name) {
			fmt.Fprintf(a.streams.Err, "warning: %s: %q is in no channel and has no process yet%s\n", where, name, value.Meant(name, known...))
		}
	}
}

// readText reads a YAML file, or the standard input if the name is "-". It prints a warning for valid
// YAML that is probably a mistake.
func (a *app) readText(name string) (string, error) {
	content, err := text.File(name, fields.MaxSize)
	if err != nil {
		if errors.Is(err, os.ErrNotExist) {
			return "", err
		}
		return "", usageError{err}
	}
	for _, doubt := range fields.Doubts(content) {
		fmt.Fprintf(a.streams.Err, "warning: %s: %v\n", name, doubt)
	}
	return content, nil
}

// readIDs reads a list of IDs and prints a summary.
func (a *app) readIDs(name string, in ids.Selection) (*ids.List, error) {
	raw, err := text.Raw(name, text.MaxFile)
	if err != nil {
		return nil, err
	}
	l, err := ids.Read(raw, in)
	if err != nil {
		return nil, usageError{fmt.Errorf("%s: %w", name, err)}
	}
	from := name
	if l.Sheet != "" {
		from += ", sheet " + l.Sheet
	}
	if l.Column != "" {
		from += ", column " + l.Column
	}
	if l.Above > 0 {
		from += fmt.Sprintf(", without %d lines above its header", l.Above)
	}
	if l.Header != "" {
		from += fmt.Sprintf(", without its first line %q", l.Header)
	}
	fmt.Fprintf(a.streams.Err, "%s: %s\n", from, firstOf(l.IDs))
	for _, warning := range l.Warnings {
		fmt.Fprintf(a.streams.Err, "warning: %s: %s\n", name, warning)
	}
	return l, nil
}

// selectionFlags adds the flags that say where the IDs are in a file.
func selectionFlags(f *pflag.FlagSet, in *ids.Selection) {
	f.StringVar(&in.Column, "column", "", "column of a table with the ids: its name, its number, or all for every cell")
	f.StringVar(&in.Sheet, "sheet", "", "sheet of an Excel workbook with the ids")
}

// shownIDs is the number of IDs in the summary.
const shownIDs = 5

func firstOf(all []string) string {
	if len(all) == 0 {
		return "no ids"
	}
	shown := strings.Join(all[:min(shownIDs, len(all))], ", ")
	if len(all) > shownIDs {
		return fmt.Sprintf("%d ids: %s, …", len(all), shown)
	}
	return fmt.Sprintf("%d ids: %s", len(all), shown)
}
