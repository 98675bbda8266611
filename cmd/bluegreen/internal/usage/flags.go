package usage

import (
	"encoding/csv"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

// lenientFlag is a flag that accepts common variations of its value.
type lenientFlag struct {
	pflag.Value

	normalize func(string) (string, error) // returns the value in the form that Value accepts
}

// Set implements [pflag.Value].
func (f lenientFlag) Set(typed string) error {
	clean, err := f.normalize(typed)
	if err != nil {
		return err
	}
	return f.Value.Set(clean)
}

// String implements [pflag.Value]. It returns "" for empty values, so that the help omits them as
// defaults.
func (f lenientFlag) String() string {
	switch s := f.Value.String(); s {
	case "0s", "[]":
		return ""
	default:
		return s
	}
}

// flagsAllowingSpaces lists the flags with list items that may contain blanks.
var flagsAllowingSpaces = []string{"job", "oidc-roles"}

// MakeFlagsLenient makes all flags with lists and durations in the tree accept common variations of their
// values.
func MakeFlagsLenient(cmd *cobra.Command) {
	for _, set := range []*pflag.FlagSet{cmd.PersistentFlags(), cmd.Flags()} {
		set.VisitAll(func(f *pflag.Flag) {
			if _, typed := f.Value.(lenientFlag); typed {
				return
			}
			switch f.Value.Type() {
			case "duration":
				f.Value = lenientFlag{f.Value, normalizeDuration}
			case "stringSlice", "stringToString":
				split := value.Names
				if slices.Contains(flagsAllowingSpaces, f.Name) {
					split = value.List
				}
				f.Value = lenientFlag{f.Value, func(typed string) (string, error) { return formatCSV(split(typed)) }}
			}
		})
	}
	for _, c := range cmd.Commands() {
		MakeFlagsLenient(c)
	}
}

func normalizeDuration(typed string) (string, error) {
	d, err := value.Duration(typed)
	return d.String(), err
}

// formatCSV returns a list in the form that the flags of pflag accept.
func formatCSV(items []string) (string, error) {
	if len(items) == 0 {
		return "", nil
	}
	var b strings.Builder
	w := csv.NewWriter(&b)
	err := w.Write(items)
	w.Flush()
	return strings.TrimSuffix(b.String(), "\n"), errors.Join(err, w.Error())
}
