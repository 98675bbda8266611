package sdk

import (
	"log/slog"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"
)

// Option configures a [Client].
type Option interface{ apply(*config) }

type optionFunc func(*config)

func (f optionFunc) apply(c *config) { f(c) }

type config struct {
	logger          *slog.Logger
	reporter        Reporter
	lastGoodPath    string
	startTimeout    time.Duration
	firstCallWait   time.Duration
	minPollInterval time.Duration
	jitter          func(limit time.Duration) time.Duration
}

// WithLogger sets the logger; the default is slog.Default().
func WithLogger(l *slog.Logger) Option { return optionFunc(func(c *config) { c.logger = l }) }

// WithReporter sets the destination of the agent reports. Without a reporter, the client sends no
// reports and control does not know this process.
func WithReporter(r Reporter) Option { return optionFunc(func(c *config) { c.reporter = r }) }

// WithLastGoodFile sets the file that stores the last good rules; "" disables it. The default is
// one file per service and colour in the user's cache directory.
func WithLastGoodFile(path string) Option {
	return optionFunc(func(c *config) { c.lastGoodPath = path })
}

// WithStartTimeout sets how long a starting process waits for the source before it uses the
// last-good file; the default is 30 s.
func WithStartTimeout(d time.Duration) Option {
	return optionFunc(func(c *config) { c.startTimeout = d })
}

// WithPollInterval sets the minimum time between two polls of the index, which detect lost
// pushes. The maximum is twice the minimum. The default is 30 s.
func WithPollInterval(d time.Duration) Option {
	return optionFunc(func(c *config) { c.minPollInterval = d })
}

// WithJitter replaces the random delay before reports and polls; f receives the current maximum.
// It is for tests.
func WithJitter(f func(limit time.Duration) time.Duration) Option {
	return optionFunc(func(c *config) { c.jitter = f })
}

func newConfig(id Identity, opts []Option) config {
	c := config{
		logger: slog.Default(), lastGoodPath: defaultLastGoodPath(id),
		startTimeout: 30 * time.Second, firstCallWait: 3 * time.Second, minPollInterval: 30 * time.Second,
		jitter: RandomDelay,
	}
	for _, o := range opts {
		o.apply(&c)
	}
	return c
}

func defaultLastGoodPath(id Identity) string {
	dir, err := os.UserCacheDir()
	if err != nil {
		return ""
	}
	name := id.Service
	if path.Clean(name) != name || !filepath.IsLocal(name) { // such as ../order: the file would be elsewhere, or that of another service
		name = strings.NewReplacer("/", "%2F", `\`, "%5C", ":", "%3A").Replace(name)
	}
	return filepath.Join(dir, "bluegreen", name+"-"+id.Color.String()+".yaml")
}
