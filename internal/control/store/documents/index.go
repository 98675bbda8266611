package documents

import (
	"context"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ParseIndex parses the index. If text is "", it returns an empty one with revision 0.
func ParseIndex(text string) (*sdk.Index, error) {
	if text == "" {
		return &sdk.Index{APIVersion: sdk.APIVersion, Channels: map[string]int64{}, Owners: map[string]string{}}, nil
	}
	ix, err := sdk.ParseIndex(text)
	if err != nil {
		return nil, message.AboutIndex.NewError(err)
	}
	if ix.Channels == nil {
		ix.Channels = map[string]int64{}
	}
	if ix.Owners == nil {
		ix.Owners = map[string]string{}
	}
	return ix, nil
}

// UpdateIndex changes the index by compare-and-swap, and starts again after a conflict. change
// reports whether it has changed the index. An unchanged index is published only if its revision
// is lower than above. The result is the current index.
func (c Client) UpdateIndex(ctx context.Context, above int64, change func(*sdk.Index) (bool, error)) (*sdk.Index, error) {
	var result *sdk.Index
	err := c.Edit(ctx, catalog.Index, func(text string) (string, error) {
		ix, err := ParseIndex(text)
		if err != nil {
			return "", err
		}
		dirty, err := change(ix)
		if err != nil {
			return "", err
		}
		result = ix
		if !dirty && ix.Revision >= above {
			return text, nil
		}
		ix.Revision = max(ix.Revision, above) + 1
		if err := ix.Validate(); err != nil {
			return "", message.AboutIndex.NewError(err)
		}
		return ix.Document()
	})
	return result, err
}
