package versionset

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/line"
)

// Repair publishes a line's document again, with a revision that is higher than any that a
// process follows. If the document is missing or cannot be parsed, Repair takes the last valid
// one from the history.
func (l *Lines) Repair(ctx context.Context, name string) (*line.Line, error) {
	now, text, err := l.loadSeries(ctx, name)
	if err != nil && text == "" && !errors.Is(err, line.ErrNoLine) {
		return nil, err
	}
	if err != nil {
		all, historyErr := l.store.History(ctx, HistoryOf(name))
		if historyErr != nil {
			return nil, errors.Join(err, historyErr)
		}
		for _, e := range slices.Backward(all) {
			if now, historyErr = line.Parse(e.Document); historyErr == nil {
				break
			}
		}
		if now == nil {
			return nil, err
		}
	}
	again := Step{description: "repair", nextDocument: func(cur *line.Line, _ sdk.PublishInfo) (*line.Line, error) { return cur.Clone(), nil }}
	next, err := again.apply(now, l.highestReportedRevision(ctx, now), l.store.Sign(again.description))
	if err != nil {
		return nil, err
	}
	if err := l.publishDocument(ctx, next, text); err != nil {
		return nil, err
	}
	return next, l.awaitConverged(ctx, next)
}

// Lint finds problems in the documents of lines, and processes that do not follow them.
func (l *Lines) Lint(ctx context.Context) (found []store.Finding, err error) {
	names, err := l.Names(ctx)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", catalog.VersionSets, err)
	}
	reports, err := l.store.Agents(ctx)
	if err != nil && len(names) > 0 {
		return nil, err
	}
	for _, name := range names {
		where := line.DataID(name)
		now, text, err := l.loadSeries(ctx, name)
		switch {
		case err != nil && text == "" && !errors.Is(err, line.ErrNoLine):
			return found, err
		case err != nil:
			found = append(found, store.Finding{Code: "invalid-document", Severity: store.SeverityProblem, Where: where, Text: err.Error() + ": processes keep the last valid document", Mend: "bluegreen line repair " + name})
			continue
		}
		gray := now.Gray.Channel()
		for _, err := range []error{gray.Review(time.Now()), l.store.CheckLists(ctx, gray)} {
			if err != nil {
				found = append(found, store.Finding{Code: "unfit-gray-rules", Severity: store.SeverityProblem, Where: where, Text: err.Error(), Mend: "bluegreen line gray " + name + " FILE"})
			}
		}
		for _, p := range subscribedProcesses(name, reports) {
			if p.Problem != "" || p.Follows != now.Revision {
				found = append(found, store.Finding{Code: "not-converged", Severity: store.SeverityNotice, Where: p.newBlocker("", "").String(), Text: p.describeRevision(now)})
			}
		}
	}
	return found, nil
}

// describeRevision describes which revision of the line the process follows, and its problem if it has one.
func (p *Process) describeRevision(now *line.Line) string {
	text := fmt.Sprintf("follows revision %d of the version sets of %s, but the newest revision is %d", p.Follows, now.Name, now.Revision)
	if p.Problem != "" {
		text += "; " + p.Problem
	}
	return text
}
