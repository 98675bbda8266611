package nacos

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/internal/nacos/attempt"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/report/reportread"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// memberTimeout is the time in which a member of a cluster must list its services, so that a slow member
// does not delay the result.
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
// that do not answer, or take more than twice as long as the first. The error names what no member has delivered.
func (n *Nacos) queryMembers(ctx context.Context, m clusterMembers) (registrySnapshot, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	views, errs := make([]registrySnapshot, len(m)), make([]error, len(m))
	began, results := time.Now(), make(chan error, len(m))
	for i, l := range m {
		go func() {
			views[i], errs[i] = n.queryMember(ctx, l)
			results <- errs[i]
		}()
	}
	var limit *time.Timer
	for range m {
		if err := <-results; err == nil && limit == nil {
			took := time.Since(began)
			limit = time.AfterFunc(max(memberTimeout-took, took), cancel)
		}
	}
	if limit != nil {
		limit.Stop()
		return mergeNewestReports(views), nil
	}
	return mergeNewestReports(views), commonError(errs)
}

func (n *Nacos) queryMember(ctx context.Context, l *attempt.Lazy[*naming.Client]) (registrySnapshot, error) {
	listing, cancel := context.WithTimeout(ctx, memberTimeout)
	defer cancel()
	r, err := l.Get(listing)
	if err != nil {
		return registrySnapshot{}, err
	}
	names, err := n.listServicesWithReports(listing, r)
	if err != nil {
		return registrySnapshot{}, err
	}
	return n.readLists(ctx, r, names)
}

// commonError returns the errors of the services that no member has delivered. If no member has listed its
// services, it returns all errors.
func commonError(errs []error) error {
	partial := slices.DeleteFunc(slices.Clone(errs), func(err error) bool { return len(reportread.Services(err)) == 0 })
	if len(partial) == 0 {
		return errors.Join(errs...)
	}
	common := partial[0]
	for _, err := range partial[1:] {
		failed := reportread.Services(err)
		common = reportread.Filter(common, func(service string) bool { return slices.Contains(failed, service) })
	}
	return common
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
