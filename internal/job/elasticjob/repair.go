package elasticjob

import (
	"context"
	"errors"
	"fmt"

	"github.com/go-zookeeper/zk"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// errLive is returned by [Drainer.Clear] if the instance that runs the item still exists.
var errLive = errors.New("the instance that runs the shard is still registered")

// Clear removes the marks that a dead instance has left on an item. The item then counts as not
// running, and ElasticJob may start it on another server. Use Clear for a job that is [Stuck] or
// [Unknown] because of this item, after you have made sure that the process is dead. If the
// instance still exists, the error wraps [errLive].
func (d *Drainer) Clear(job string, item int) error {
	s, err := d.tree.readJob(job, false)
	if err != nil {
		return fmt.Errorf("elasticjob: clear the running marks of job %s, shard %d: %w", job, item, err)
	}
	path := fmt.Sprintf("%s/%s/sharding/%d/", d.tree.root, job, item)
	var ops []any
	for _, m := range s.Items[item].Marks {
		if by, there := s.Instances[m.Instance]; there && by.CreatedZxid < m.Zxid {
			return fmt.Errorf("elasticjob: clear the running marks of job %s, shard %d on instance %s: %w", job, item, m.Instance, errLive)
		}
		ops = append(ops, &zk.DeleteRequest{Path: path + m.Kind, Version: -1})
	}
	if len(ops) == 0 {
		return nil
	}
	if _, err := d.tree.Multi(ops...); err != nil {
		return fmt.Errorf("elasticjob: clear the running marks of job %s, shard %d: %w", job, item, err)
	}
	d.log.Warn("bluegreen: cleared the running marks of an ElasticJob shard", "job", job, "item", item)
	d.wakeReconcilers(job)
	return nil
}

// Release enables all servers of the namespace that a [Drainer] has disabled, and deletes the
// records. Stop all Drainers first: they would disable the servers again. Release returns the
// number of enabled servers, even if it also returns an error.
func Release(ctx context.Context, cfg Config) (n int, err error) {
	full, err := cfg.withDefaults()
	if err != nil {
		return 0, err
	}
	everybody := *full
	everybody.ColorOf = func(string) sdk.Color { return sdk.Blue } // regardless of the servers' colours
	t := newTree(full, func(string) {})
	l, err := dialTree(ctx, full, t)
	if err != nil {
		return 0, err
	}
	n, err = t.reenableServers(&everybody)
	return n, errors.Join(err, l.close(ctx))
}

func (t *jobTree) reenableServers(cfg *Config) (n int, err error) {
	names, err := t.listJobs()
	if err != nil {
		return 0, fmt.Errorf("elasticjob: list jobs: %w", err)
	}
	for _, job := range names {
		if !cfg.selectsJob(job) {
			continue
		}
		s, err := t.readJob(job, false)
		if err != nil {
			return n, fmt.Errorf("elasticjob: read job %s: %w", job, err)
		}
		writes, _ := planServerWrites(cfg, s, sdk.PerColor[desiredState]{Blue: desiredState{Known: true}})
		for _, w := range writes {
			if err := t.applyWrite(job, w); err != nil {
				return n, fmt.Errorf("elasticjob: job %s: re-enable server %s: %w", job, w.ip, err)
			}
			if w.action == actionEnable {
				n++
			}
		}
	}
	return n, nil
}
