package devstack

import (
	"log/slog"
	"slices"
	"time"
)

// DefaultPushDelay is the time for which Nacos collects the changes of a service before it pushes
// them.
const DefaultPushDelay = 500 * time.Millisecond

// Option configures [Start] and [RunT].
type Option interface {
	apply(config) config
}

type optionFunc func(config) config

func (f optionFunc) apply(c config) config { return f(c) }

type initialConfig struct{ group, dataID, content string }

type config struct {
	addr             string
	pushDelay        time.Duration
	logger           *slog.Logger
	initialConfigs   []initialConfig
	onUnknownRequest func(what string)
}

func newConfig(opts []Option) config {
	c := config{pushDelay: DefaultPushDelay, logger: slog.Default()}
	for _, o := range opts {
		c = o.apply(c)
	}
	return c
}

// WithAddr sets the HTTP address, such as 127.0.0.1:8848. The gRPC port is higher by 1000. Only
// loopback addresses are accepted. By default, the server uses any free pair of ports.
func WithAddr(addr string) Option {
	return optionFunc(func(c config) config { c.addr = addr; return c })
}

// WithPushDelay sets the time for which changes of a service are collected before they are pushed.
// Zero pushes them at once. The default is [DefaultPushDelay] with Start and zero with RunT.
func WithPushDelay(d time.Duration) Option {
	return optionFunc(func(c config) config { c.pushDelay = d; return c })
}

// WithLogger sets the logger for errors of the server. The default is [slog.Default], which also
// applies if l is nil.
func WithLogger(l *slog.Logger) Option {
	return optionFunc(func(c config) config {
		if l != nil {
			c.logger = l
		}
		return c
	})
}

// WithConfig stores a config in the public namespace before the first client can connect.
func WithConfig(group, dataID, content string) Option {
	return optionFunc(func(c config) config {
		c.initialConfigs = append(slices.Clip(c.initialConfigs), initialConfig{group, dataID, content})
		return c
	})
}

// WithUnknownRequests sets a function that is called for every request that the server does not
// implement. The server also logs these requests. The function may be called concurrently. By
// default, RunT fails the test on such requests; pass a function that does nothing to allow them.
func WithUnknownRequests(fn func(what string)) Option {
	return optionFunc(func(c config) config { c.onUnknownRequest = fn; return c })
}
