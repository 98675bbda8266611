// Package sources is for tools: it reads the jobs, subscriptions and registered instances that the
// command and the panel show. Package control links no adapter, so a program that serves the panel
// passes these functions to the options of [github.com/bluegreen-go/bluegreen/internal/control/panel].
package sources
