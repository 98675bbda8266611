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
			stopServers(cluster)
			cluster = nil
		}
	}()
	opts.clusterSecret = newSecret() // members refuse requests from servers without the common secret
	claims := make([]portReservation, members)
	for i := range claims {
		if claims[i], err = opts.reservePort(); err != nil {
			return nil, err // the claims of the other members end with the process
		}
		opts.Members = append(opts.Members, net.JoinHostPort(loopbackIP, strconv.Itoa(claims[i].port)))
	}
	for _, c := range claims {
		opts.reservedPort = &c
		s, err := prepareServer(ctx, opts)
		if err != nil {
			return cluster, err
		}
		cluster = append(cluster, s)
	}
	errs := make([]error, members)
	var wg sync.WaitGroup
	for i, s := range cluster {
		wg.Go(func() {
			errs[i] = s.launchClusterMember(ctx)
		})
	}
	wg.Wait()
	return cluster, errors.Join(errs...)
}

// maxLaunchAttempts is how often a member is launched. A member that waits too long for the
// election of a leader ends by itself.
const maxLaunchAttempts = 3

// launchClusterMember launches a member.
func (s *Server) launchClusterMember(ctx context.Context) (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for range maxLaunchAttempts {
		if err = s.launch(ctx); err == nil || ctx.Err() != nil {
			return err
		}
		if s.process != nil {
			s.process.Kill()
		}
	}
	return err
}

// stopServers stops servers at the same time.
func stopServers(servers []*Server) {
	var wg sync.WaitGroup
	for _, s := range servers {
		wg.Go(s.Stop)
	}
	wg.Wait()
}

// RunClusterT is like RunT, for a cluster.
func RunClusterT(t testing.TB, members int, opts Options) []*Server {
	t.Helper()
	skipWithExternalServer(t)
	cluster, err := StartCluster(context.Background(), members, opts)
	if err != nil {
		skipOrFail(t, err)
	}
	t.Cleanup(func() { stopServers(cluster) })
	for _, s := range cluster {
		logOnFailure(t, s)
	}
	return cluster
}
