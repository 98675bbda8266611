package nacos

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/internal/nacos/attempt"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// memberTimeout is the timeout for one member of a cluster, so that a slow member does not delay
// the result.
const memberTimeout = 2 * time.Second

// clusterMembers are connections to the single servers of a cluster, used to read agent reports. They
// exist only if the configuration lists the addresses of several members. Each member has the
// newest reports of the processes that are connected to it. Its copies of other reports may be
// outdated for minutes (3.1.0).
type clusterMembers []*attempt.Lazy[*naming.Client]

func (n *Nacos) newMembers(servers []constant.ServerConfig) (m clusterMembers) {
	if len(servers) < 2 {
		return nil
	}
	for i, server := range servers {
		m = append(m, n.newNaming("member-"+strconv.Itoa(i), []constant.ServerConfig{server}))
	}
	return m
}

func (m clusterMembers) close(ctx context.Context) error {
	var errs []error
	for _, l := range m {
		errs = append(errs, l.Shutdown(ctx))
	}
	return errors.Join(errs...)
}

// queryMembers queries every member and returns the newest report of each process. It ignores members
// that do not answer. If no member answers, it returns an error.
func (n *Nacos) queryMembers(ctx context.Context, m clusterMembers) (registrySnapshot, error) {
	views, errs := make([]registrySnapshot, len(m)), make([]error, len(m))
	var wg sync.WaitGroup
	for i, l := range m {
		wg.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, memberTimeout)
			defer cancel()
			r, err := l.Get(ctx)
			if err == nil {
				views[i], err = n.queryServices(ctx, r)
			}
			errs[i] = err
		})
	}
	wg.Wait()
	if !slices.Contains(errs, nil) {
		return registrySnapshot{}, errors.Join(errs...)
	}
	return mergeNewestReports(views), nil
}

// mergeNewestReports returns the newest report of each process from several views.
func mergeNewestReports(views []registrySnapshot) registrySnapshot {
	services, newest := map[string]bool{}, map[string]sdk.Report{}
	var broken []error
	for _, v := range views {
		for _, name := range v.services {
			services[name] = true
		}
		for _, r := range v.reports {
			if old, there := newest[r.Identity.Boot]; !there || r.Seq > old.Seq {
				newest[r.Identity.Boot] = r
			}
		}
		broken = append(broken, v.decodeErr)
	}
	reports := slices.Collect(maps.Values(newest))
	sortReports(reports)
	return registrySnapshot{services: slices.Sorted(maps.Keys(services)), reports: reports, decodeErr: errors.Join(broken...)}
}
