package store

import (
	"strconv"

	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/sdk"
)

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
