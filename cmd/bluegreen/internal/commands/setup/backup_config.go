package setup

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
)

// configCopy is a copy of a configuration document in a backup.
type configCopy struct {
	appconfig.Version

	Channel string `json:"channel"`
	Content string `json:"content"`
}

// readConfigCopies returns the copies that the pins in the rules list.
func readConfigCopies(ctx context.Context, s *store.Store, rules map[string]string) (all []configCopy, _ error) {
	for id := range rules {
		channel, isPins := strings.CutPrefix(id, catalog.Pins)
		if !isPins {
			continue
		}
		copies, err := s.Configs(channel).Copies(ctx)
		if err != nil {
			return nil, err
		}
		for version, content := range copies {
			all = append(all, configCopy{version, channel, content})
		}
	}
	slices.SortFunc(all, func(a, b configCopy) int {
		return cmp.Or(cmp.Compare(a.String(), b.String()), cmp.Compare(a.CopyID(a.Channel), b.CopyID(b.Channel)))
	})
	return all, nil
}

// restoreConfigCopies writes the copies that are missing or were edited. It never writes an original.
func restoreConfigCopies(ctx context.Context, s *store.Store, copies []configCopy) (done []store.Restored, _ error) {
	for _, c := range copies {
		result := store.Restored{DataID: c.CopyID(c.Channel), Action: "kept"}
		if appconfig.Hash(c.Content) != c.Hash {
			return done, fmt.Errorf("the copy %s in the backup is damaged; use another backup", result.DataID)
		}
		isWritten, err := s.Configs(c.Channel).WriteCopy(ctx, c.Name, c.Content)
		if err != nil {
			return done, err
		}
		if isWritten {
			result.Action = "from the backup"
		}
		done = append(done, result)
	}
	return done, nil
}
