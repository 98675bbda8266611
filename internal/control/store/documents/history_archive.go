package documents

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
)

// Nacos keeps a copy of a document for each write, and each publish rewrites the main document of a history. So
// old entries move to a compressed archive, which changes less often. A writer stores the archive first, and a
// reader loads it last, so that the reader misses no entry.

// archivePrefix + channel is the name of the archive. The name of a channel has no colon.
const archivePrefix = catalog.History + "archive:"

// archiveBatch is the least number of entries for which the archive is rewritten.
const archiveBatch = 3

// lacksRevisions reports whether the archive can add to the entries of a main document.
func lacksRevisions(main []Entry) bool {
	for i := 1; i < len(main); i++ {
		if main[i].Revision > main[i-1].Revision+1 {
			return true
		}
	}
	return len(main) > 0 && len(main) < MaxHistoryEntries && main[0].Revision > 1
}

// mergeEntries adds the archived revisions that a main document lacks. main must not be empty. Its last entry
// stays the last one, also if it was restored from an older backup than the archive.
func mergeEntries(main, archived []Entry) []Entry {
	all := slices.Clone(main)
	for _, e := range archived {
		isInMain := slices.ContainsFunc(main, func(m Entry) bool { return m.Revision == e.Revision })
		if !isInMain && e.Revision < main[len(main)-1].Revision {
			all = append(all, e)
		}
	}
	return newestEntries(all)
}

// ErrDamagedArchive means that the archive of a history cannot be parsed. It blocks no command.
var ErrDamagedArchive = message.DeclareError("damage.archive.v2", "the archive of older revisions is damaged")

// parseArchive returns the entries of a channel's archive. A missing archive has none.
func parseArchive(channel, text string) (entries []Entry, err error) {
	if text == "" {
		return nil, nil
	}
	content, err := decompress([]byte(text))
	if err == nil {
		err = json.Unmarshal(content, &entries)
	}
	if err != nil {
		return nil, textHistoryGiveUp.NewError(channel, ErrDamagedArchive, err, archivePrefix+channel)
	}
	return entries, nil
}

// writeArchive adds the entries of a main document to the archive. The oldest entries are dropped until it fits.
// It does not replace a damaged archive, which an operator may be able to repair.
func (c Client) writeArchive(ctx context.Context, name string, main []Entry) error {
	return c.Edit(ctx, archivePrefix+name, func(text string) (string, error) {
		archived, err := parseArchive(name, text)
		if err != nil {
			return "", err
		}
		entries := mergeEntries(main, archived)
		// A faster writer may have archived later revisions.
		later := slices.DeleteFunc(archived, func(e Entry) bool { return e.Revision <= main[len(main)-1].Revision })
		for entries = append(entries, later...); ; entries = entries[1:] {
			content, err := json.Marshal(entries)
			if err != nil {
				return "", err
			}
			if packed, err := compress(content); err != nil || len(packed) <= MaxStoredBytes {
				return string(packed), err
			}
		}
	})
}
