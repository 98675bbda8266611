package nacos

import (
	"context"
	"errors"
	"net"
	"strconv"
	"sync"
	"testing"
)

// StartCluster starts the members of a cluster at the same time and returns when each of them
// serves, as described for Start. A stopped or killed member can be started again with Restart.
func StartCluster(ctx context.Context, members int, opts Options) (cluster []*Server, err error) {
	defer func() {
		if err != nil {
			stopAll(cluster)
			cluster = nil
		}
	}()
	opts.secret = newSecret() // members refuse requests from servers without the common secret
	claims := make([]claim, members)
	for i := range claims {
		if claims[i], err = opts.claimPort(); err != nil {
			return nil, err // the claims of the other members end with the process
		}
		opts.Members = append(opts.Members, net.JoinHostPort(self, strconv.Itoa(claims[i].port)))
	}
	for _, c := range claims {
		opts.claimed = &c
		s, err := prepare(ctx, opts)
		if err != nil {
			return cluster, err
		}
		cluster = append(cluster, s)
	}
	errs := make([]error, members)
	var wg sync.WaitGroup
	for i, s := range cluster {
		wg.Go(func() {
			errs[i] = s.join(ctx)
		})
	}
	wg.Wait()
	return cluster, errors.Join(errs...)
}

// joins is how often a member is launched. A member that waits too long for the election of a
// leader ends by itself.
const joins = 3

// join launches a member.
func (s *Server) join(ctx context.Context) (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for range joins {
		if err = s.launch(ctx); err == nil || ctx.Err() != nil {
			return err
		}
		if s.process != nil {
			s.process.Kill()
		}
	}
	return err
}

// stopAll stops servers at the same time.
func stopAll(servers []*Server) {
	var wg sync.WaitGroup
	for _, s := range servers {
		wg.Go(s.Stop)
	}
	wg.Wait()
}

// RunClusterT is like RunT, for a cluster.
func RunClusterT(t testing.TB, members int, opts Options) []*Server {
	t.Helper()
	cluster, err := StartCluster(context.Background(), members, opts)
	if err != nil {
		unavailable(t, err)
	}
	t.Cleanup(func() { stopAll(cluster) })
	for _, s := range cluster {
		logOnFailure(t, s)
	}
	return cluster
}
