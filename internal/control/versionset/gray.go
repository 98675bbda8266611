package versionset

import (
	"context"
	"fmt"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/line"
)

// strictGrayRules is a [line.Gray] with stricter checks than those of a process.
type strictGrayRules line.Gray

// Validate returns all errors in the rules. [sdk.ReadStrict] calls it.
func (g *strictGrayRules) Validate() error {
	gray := (*line.Gray)(g)
	if err := gray.Validate(); err != nil {
		return err
	}
	return gray.Channel().Review(time.Now())
}

// ParseGray parses the rules that select the first units for the current set. It is as strict as
// a publish. Rules that can never match, are never reached or have expired are errors, too.
// Errors contain the line and the field.
func ParseGray(text string) (line.Gray, error) {
	var g strictGrayRules
	err := sdk.ReadStrict(text, &g)
	return line.Gray(g), err
}

// SetGray replaces the rules that select the first units for the current set. Units that have
// begun keep their set.
func (l *Lines) SetGray(ctx context.Context, name string, gray line.Gray) (*line.Line, error) {
	if err := (*strictGrayRules)(&gray).Validate(); err != nil {
		return nil, err
	}
	if err := l.store.CheckLists(ctx, gray.Channel()); err != nil {
		return nil, fmt.Errorf("version sets of %s: %w", name, err)
	}
	return l.Move(ctx, name, newGrayRulesStep(gray))
}

// Chooser returns the function by which processes choose a set, with the lists that the line's
// rules name.
func (l *Lines) Chooser(ctx context.Context, now *line.Line) (*line.Chooser, error) {
	var lists []*condition.List
	for _, name := range now.Gray.Channel().Lists() {
		list, err := l.store.List(ctx, name)
		if err != nil {
			return nil, fmt.Errorf("version sets of %s: %w", now.Name, err)
		}
		lists = append(lists, list)
	}
	return line.NewChooser(now, lists...), nil
}
