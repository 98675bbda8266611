package nacos

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"golang.org/x/sync/errgroup"

	"github.com/bluegreen-go/bluegreen/internal/nacos/attempt"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/report/reportread"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const maxConcurrentQueries = 8 // concurrent requests

// listServicesWithReports returns the Nacos services that contain reports.
func (n *Nacos) listServicesWithReports(ctx context.Context, r *naming.Client) ([]string, error) {
	names, err := attempt.Run(ctx, func() ([]string, error) { return r.Services(n.cfg.Group) })
	if err != nil {
		return nil, textServicesUnlisted.NewError(n.cfg.displayAddress(), n.addDiagnosis(ctx, err))
	}
	return slices.DeleteFunc(names, func(name string) bool { return !strings.HasPrefix(name, AgentPrefix) }), nil
}

// Agents returns the newest reports of all connected processes, sorted by service, colour and
// start. Each call queries the server. A new report becomes visible about a second after the
// process sent it. If the configuration lists the addresses of several cluster members, Agents
// queries each of them, because members replicate reports late. If some reports cannot be read,
// Agents returns the others together with an error that names the failed ones.
func (n *Nacos) Agents(ctx context.Context) ([]sdk.Report, error) {
	if len(n.members) > 0 {
		v, err := n.queryMembers(ctx, n.members)
		return v.reports, errors.Join(err, v.decodeErr)
	}
	r, err := n.reportReader.Get(ctx)
	if err != nil {
		return nil, textReportsUnread.NewError(n.cfg.displayAddress(), n.addDiagnosis(ctx, err))
	}
	v, err := n.queryServices(ctx, r)
	return v.reports, errors.Join(err, v.decodeErr)
}

// registrySnapshot is the result of one query of the registry.
type registrySnapshot struct {
	services  []string // names of the Nacos services
	reports   []sdk.Report
	decodeErr error // names the processes with unreadable reports
}

// queryServices queries the selected services. If it returns an error, the snapshot lacks the processes of some
// services.
func (n *Nacos) queryServices(ctx context.Context, r *naming.Client) (registrySnapshot, error) {
	names, err := n.listServicesWithReports(ctx, r)
	if err != nil {
		return registrySnapshot{}, err
	}
	return n.readLists(ctx, r, names)
}

// readLists reads those of the Nacos services that the context selects.
func (n *Nacos) readLists(ctx context.Context, r *naming.Client, names []string) (registrySnapshot, error) {
	lists, after := n.reportLists.update(r, names), time.Now()
	if isWanted := reportread.Selection(ctx); isWanted != nil {
		lists = slices.DeleteFunc(lists, func(l *reportList) bool { return !isWanted(l.service) })
		after = after.Add(-sharedAge(lists))
	}
	reads, errs := make([]*listRead, len(lists)), make([]error, len(lists))
	var queries errgroup.Group
	queries.SetLimit(maxConcurrentQueries)
	for i, l := range lists {
		queries.Go(func() error {
			reads[i], errs[i] = l.read(ctx, n.cfg.Group, after)
			return nil
		})
	}
	_ = queries.Wait() // the caller needs the error of each service
	var reports [][]sdk.Report
	var broken []error
	for _, read := range reads {
		if read != nil {
			reports, broken = append(reports, read.reports), append(broken, read.decodeErr)
		}
	}
	v := registrySnapshot{services: names, reports: slices.Concat(reports...), decodeErr: errors.Join(broken...)}
	for i := range v.reports { // a dry run changes them
		v.reports[i].Channels = slices.Clone(v.reports[i].Channels)
	}
	return v, errors.Join(errs...)
}

// decodeReports decodes the reports in the instances of one service.
func decodeReports(service string, hosts []model.Instance) ([]sdk.Report, error) {
	processes := map[string][]map[string]string{}
	where := map[string]string{}
	for _, h := range hosts {
		boot := h.Metadata[bootIDKey]
		processes[boot] = append(processes[boot], h.Metadata)
		where[boot] = h.Ip
	}
	var reports []sdk.Report
	var errs []error
	for _, boot := range slices.Sorted(maps.Keys(processes)) {
		report, err := decodeParts(processes[boot])
		if err == nil && (report.Identity.Service != service || report.Identity.Boot != boot) {
			err = textOtherProcess.NewError()
		}
		if err != nil {
			errs = append(errs, textAboutAgent.NewError(service, boot, where[boot], err))
			continue
		}
		report.Address = where[boot]
		reports = append(reports, report)
	}
	sortReports(reports)
	return reports, errors.Join(errs...)
}

// sortReports sorts by service, colour and start.
func sortReports(reports []sdk.Report) {
	slices.SortFunc(reports, func(a, b sdk.Report) int {
		return cmp.Or(cmp.Compare(a.Identity.Service, b.Identity.Service), cmp.Compare(a.Identity.Color, b.Identity.Color),
			a.Identity.Start.Compare(b.Identity.Start), cmp.Compare(a.Identity.Boot, b.Identity.Boot))
	})
}
