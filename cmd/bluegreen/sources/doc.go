// Package sources is for tools: it reads the jobs, subscriptions and registered instances that the
// command and the panel show. The engine links no adapter, so a program that drives releases passes the methods of
// [Registry] to the options of [github.com/bluegreen-go/bluegreen/control/store].
package sources
