package elasticjob

import (
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"path"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Config selects the jobs that a [Drainer] drains, and sets its limits.
type Config struct {
	// Servers are the addresses of one ZooKeeper ensemble, each as host:port.
	Servers []string
	// Namespace is the namespace of the Java programs' registry centre. If their server list ends
	// in a path, put it in front: "path/namespace".
	Namespace string
	// Digest is the "user:password" that the Java programs use for their registry centre, or "".
	Digest string
	// TLS, if set, secures the connections.
	TLS *tls.Config

	// ColorOf returns the colour of the server at an IPv4 address, or sdk.Neutral if the server has
	// none. It must return immediately, always give the same result, and be safe for concurrent
	// use. Two colours cannot share an address, because ElasticJob identifies a server only by its
	// address.
	ColorOf func(ip string) sdk.Color
	// Jobs are patterns for the names of the jobs, in the syntax of [path.Match]. Without patterns
	// the Drainer handles all jobs. Set them if several services share a namespace.
	Jobs []string
	// AllowNeutral lets a process count as converged even if servers without a colour run its jobs.
	// Such servers cannot be drained.
	AllowNeutral bool
	// DisableAll disables the servers of a colour even if no other server can run the job. The job
	// then does not run until the colour is at stage full again.
	DisableAll bool

	// Window is how long nothing must run before a job counts as drained. It is also how long an
	// instance must be gone before the items that it left behind are [Stuck]. 0 means 10 s.
	Window time.Duration
	// RunLimit is the maximum duration of a run; 0 means 10 minutes. A longer run is [Stuck]. A
	// run that lost its session is [Unknown] for the same time.
	RunLimit time.Duration
	// Assume is the time after which a job without execution monitoring counts as drained. With 0
	// it stays [Unknown], and the colour gets a certificate only by force.
	Assume time.Duration
	// Poll is the interval between two checks of a job while its colour is draining, and between
	// two reads of the list of jobs; 0 means one second. Drained jobs are checked five times less
	// often. The Drainer detects a server that starts immediately.
	Poll time.Duration
	// SessionTimeout is how long ZooKeeper may be unreachable before all jobs are [Unknown]; 0
	// means 10 s.
	SessionTimeout time.Duration
	// Logger receives the log messages; nil means slog.Default().
	Logger *slog.Logger
}

// withDefaults checks the configuration and returns a copy with all defaults.
func (c Config) withDefaults() (*Config, error) {
	c.Namespace = strings.Trim(c.Namespace, "/")
	switch {
	case len(c.Servers) == 0:
		return nil, errors.New("elasticjob: no ZooKeeper servers are configured")
	case c.Namespace == "":
		return nil, errors.New("elasticjob: no namespace is configured")
	case c.ColorOf == nil:
		return nil, errors.New("elasticjob: Config.ColorOf is nil; it must return the colour of a server")
	}
	for _, p := range c.Jobs {
		if _, err := path.Match(p, ""); err != nil {
			return nil, fmt.Errorf("elasticjob: invalid job name pattern %q: %w", p, err)
		}
	}
	for _, d := range []struct {
		value *time.Duration
		usual time.Duration
	}{{&c.Window, 10 * time.Second}, {&c.RunLimit, 10 * time.Minute}, {&c.Poll, time.Second}, {&c.SessionTimeout, 10 * time.Second}} {
		if *d.value <= 0 {
			*d.value = d.usual
		}
	}
	if c.Logger == nil {
		c.Logger = slog.Default()
	}
	return &c, nil
}

// selectsJob reports whether the configuration selects a job.
func (c *Config) selectsJob(job string) bool {
	for _, p := range c.Jobs {
		if ok, _ := path.Match(p, job); ok {
			return true
		}
	}
	return len(c.Jobs) == 0
}
