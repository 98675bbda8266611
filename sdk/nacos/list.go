package nacos

import (
	"context"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/nacos/configclient"
)

// List returns the names of all documents of the group, sorted. It uses the HTTP port of Nacos, and
// needs the right to list configurations.
func (n *Nacos) List(ctx context.Context) (ids []string, err error) {
	ids, err = withClient(ctx, n, (*configclient.Client).List)
	if err != nil {
		return nil, textDocumentsUnlisted.NewError(n.Location(), n.addDiagnosis(ctx, n.explainAdminAPI(err)))
	}
	slices.Sort(ids)
	return slices.Compact(ids), nil
}
