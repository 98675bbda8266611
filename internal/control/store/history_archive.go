package store

import (
	"strconv"

	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// selectArchivable returns the entries that the main document of a history does not need. Commands of 0.6.0 read
// only that document, so it keeps the entries by which they decide:
//
//   - all since the revision converged, which prove that a colour has served without a break;
//   - all since the previous rules, for undo;
//   - the first one of each phase of the current release, which show where the new code is.
func selectArchivable(entries []documents.Entry, converged int64, parse func(documents.Entry) (*sdk.Channel, error)) (old []documents.Entry) {
	if converged == 0 {
		return nil
	}
	channels, releaseStart := make([]*sdk.Channel, len(entries)), 0
	for i, e := range entries {
		var err error
		if channels[i], err = parse(e); err != nil {
			return nil // a newer version has written the entry, and may need it
		}
		if !channels[i].IsActive() {
			releaseStart = i + 1
		}
	}
	if releaseStart == len(entries) {
		return nil // the next release reads the versions of the last one
	}
	newest := channels[len(channels)-1]
	if newest.Zero != nil || newest.IsWithdrawn(sdk.Blue) || newest.IsWithdrawn(sdk.Green) {
		return nil // an emergency must not wait for another write
	}
	previousRules := len(channels) - 1
	for previousRules > 0 && transition.HaveSameRules(channels[previousRules], newest) {
		previousRules--
	}
	for i, e := range entries[:previousRules] {
		beginsPhase := i == releaseStart || i > releaseStart && phaseOf(channels[i]) != phaseOf(channels[i-1])
		if e.Revision < converged && !beginsPhase {
			old = append(old, e)
		}
	}
	return old
}

// phase contains the parts of the rules that change only a few times in a release.
type phase struct {
	gray                            sdk.Color
	isBlueOut, isGreenOut, isAtZero bool
}

func phaseOf(ch *sdk.Channel) phase {
	return phase{ch.Gray(), ch.Stage.Blue == sdk.Out, ch.Stage.Green == sdk.Out, ch.Zero != nil}
}

// historyCache keeps parsed entries, because each publish looks at almost the same ones. All channels share
// its [documents.MaxHistoryEntries] places, so it does not grow.
type historyCache struct {
	places documents.ParseCache[*sdk.Channel]
}

func (*historyCache) placeOf(revision int64) string {
	return strconv.FormatInt(revision%documents.MaxHistoryEntries, 10)
}

// parse is like [documents.Entry.Channel]. The caller must not change the result.
func (c *historyCache) parse(e documents.Entry) (*sdk.Channel, error) {
	return c.places.Parse(c.placeOf(e.Revision), e.Document, sdk.ParseChannel)
}

// add stores the parsed form of a text that will become an entry.
func (c *historyCache) add(text string, ch *sdk.Channel) {
	c.places.Store(c.placeOf(ch.Revision), text, ch)
}
