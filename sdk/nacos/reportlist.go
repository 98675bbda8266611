package nacos

import (
	"context"
	"hash/maphash"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/internal/nacos/attempt"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/report/reportread"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	// shardCount is the number of Nacos clusters over which the processes of a service spread their reports. A
	// query may name clusters, so a reader can fetch a large service in small responses.
	shardCount = 16
	// unsharded is the cluster of the reports of the oldest SDKs. The check old-sdk must find these too.
	unsharded = "DEFAULT"
	// maxInstancesPerQuery is the size above which a list is fetched by shard. It is about 0.5 MB.
	maxInstancesPerQuery = 400
)

// Readers share a read for a time that grows with its cost. Small fleets are always read again.
const (
	minSharedProcesses  = 100
	sharedAgePerProcess = time.Millisecond
	maxSharedAge        = 2 * time.Second
)

func shardName(i int) string { return "shard-" + strconv.Itoa(i) }

func shardOf(boot string) string { return shardName(outcome.Rank(boot) % shardCount) }

// reportLists remembers the last read of each service on each connection.
type reportLists struct {
	mu       sync.Mutex
	byClient map[*naming.Client]map[string]*reportList
}

// forget drops the lists together with their connections.
func (all *reportLists) forget() {
	all.mu.Lock()
	defer all.mu.Unlock()
	all.byClient = nil
}

// update returns the list of each Nacos service, and forgets the other lists of the connection.
func (all *reportLists) update(client *naming.Client, names []string) (lists []*reportList) {
	all.mu.Lock()
	defer all.mu.Unlock()
	next := make(map[string]*reportList, len(names))
	for _, name := range names {
		l := all.byClient[client][name]
		if l == nil {
			l = &reportList{client: client, service: strings.TrimPrefix(name, AgentPrefix), turn: make(chan struct{}, 1)}
		}
		next[name], lists = l, append(lists, l)
	}
	if all.byClient == nil {
		all.byClient = map[*naming.Client]map[string]*reportList{}
	}
	all.byClient[client] = next
	return lists
}

// reportList reads the reports of one service.
type reportList struct {
	client  *naming.Client
	service string
	turn    chan struct{} // held during a read
	last    atomic.Pointer[listRead]
}

// listRead is the immutable result of one read.
type listRead struct {
	beganAt   time.Time
	instances int
	digest    uint64 // of the instances
	reports   []sdk.Report
	decodeErr error
}

// sharedAge returns how old a shared read of the lists may be.
func sharedAge(lists []*reportList) time.Duration {
	processes := 0
	for _, l := range lists {
		if last := l.last.Load(); last != nil {
			processes += len(last.reports)
		}
	}
	if processes < minSharedProcesses {
		return 0
	}
	return min(maxSharedAge, time.Duration(processes)*sharedAgePerProcess)
}

// read returns a read that has begun after a time. It queries the server only if there is none.
func (l *reportList) read(ctx context.Context, group string, after time.Time) (*listRead, error) {
	select {
	case l.turn <- struct{}{}:
		defer func() { <-l.turn }()
	case <-ctx.Done():
		return nil, l.newReadError(context.Cause(ctx))
	}
	if last := l.last.Load(); last != nil && last.beganAt.After(after) {
		return last, nil
	}
	next := &listRead{beganAt: time.Now()}
	hosts, err := l.fetch(ctx, group)
	if err != nil {
		l.last.Store(nil) // the list may have grown
		return nil, l.newReadError(err)
	}
	next.digest = digestOf(hosts)
	if last := l.last.Load(); last != nil && last.digest == next.digest { // most polls find no new report
		next.reports, next.decodeErr = last.reports, last.decodeErr
	} else if next.reports, err = decodeReports(l.service, hosts); err != nil {
		next.decodeErr = &reportread.ServiceError{Service: l.service, Err: err}
	}
	next.instances = len(hosts)
	l.last.Store(next)
	return next, nil
}

var digestSeed = maphash.MakeSeed()

// digestOf returns a hash of the reports in the instances, in any order.
func digestOf(hosts []model.Instance) (sum uint64) {
	for i := range hosts {
		m := hosts[i].Metadata
		sum += maphash.Comparable(digestSeed, [...]string{hosts[i].Ip, m[bootIDKey], m[sequenceKey], m[partNumberKey], m[partCountKey], m[dataKey]})
	}
	return sum
}

func (l *reportList) newReadError(err error) error {
	return &reportread.ServiceError{Service: l.service, Err: textServiceReportsUnread.NewError(l.service, err)}
}

// fetch returns all instances. If their number is unknown, it estimates it from one shard.
func (l *reportList) fetch(ctx context.Context, group string) ([]model.Instance, error) {
	query := func(cluster string) ([]model.Instance, error) {
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		return attempt.Run(ctx, func() ([]model.Instance, error) { return l.client.InstancesIn(group, AgentPrefix+l.service, cluster) })
	}
	last := l.last.Load()
	if last != nil && last.instances <= maxInstancesPerQuery {
		return query("")
	}
	all, err := query(shardName(0))
	if err == nil && last == nil && len(all)*shardCount <= maxInstancesPerQuery {
		return query("")
	}
	for i := 1; i <= shardCount && err == nil; i++ {
		cluster := shardName(i)
		if i == shardCount {
			cluster = unsharded
		}
		var more []model.Instance
		more, err = query(cluster)
		all = append(all, more...)
	}
	return all, err
}
