package nacos

import (
	"context"
	"fmt"
	"slices"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/nacos/attempt"
)

const listPageSize = 100

// List returns the names of all documents of the group, sorted. It uses the HTTP port of Nacos, and
// needs the right to list configurations.
func (n *Nacos) List(ctx context.Context) (ids []string, err error) {
	client, err := n.configClient.Get(ctx)
	for number, pages := 1, 1; err == nil && number <= pages; number++ {
		var page *model.ConfigPage
		page, err = attempt.Run(ctx, func() (*model.ConfigPage, error) {
			return client.SearchConfig(vo.SearchConfigParam{Search: "accurate", Group: n.cfg.Group, PageNo: number, PageSize: listPageSize})
		})
		if err == nil {
			pages = page.PagesAvailable
			for _, item := range page.PageItems {
				ids = append(ids, item.DataId)
			}
		}
	}
	if err != nil {
		return nil, fmt.Errorf("nacos: failed to list the documents at %s: %w", n.Location(), n.addDiagnosis(ctx, err))
	}
	slices.Sort(ids)
	return slices.Compact(ids), nil
}
