package session

import (
	"context"
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

// RequireServices makes [Client.WithStore] fail unless the services from a flag belong to the
// command's channel. Otherwise the flag would have no effect.
func (c *Client) RequireServices(flag string, services ...string) {
	for _, service := range services {
		if c.servicesByFlag == nil {
			c.servicesByFlag = map[string][]string{}
		}
		c.servicesByFlag[flag] = append(c.servicesByFlag[flag], service)
	}
}

func (c *Client) checkServices(ctx context.Context, s *store.Store) error {
	if c.channel == "" || len(c.servicesByFlag) == 0 {
		return nil
	}
	doc, err := s.Document(ctx, c.channel)
	if err != nil {
		return nil //nolint:nilerr // the command itself reports the error
	}
	for _, flag := range slices.Sorted(maps.Keys(c.servicesByFlag)) {
		for _, name := range c.servicesByFlag[flag] {
			if !doc.Has(name) {
				return exit.Usagef("--%s: %w", flag, value.Unknown(name, "is not a service of channel "+c.channel, doc.Services...))
			}
		}
	}
	return nil
}

// WarnAboutUnknownServices prints a warning for each service that is in no channel and has no process, with the
// most similar known service. It is not an error, because the service may be deployed later.
func WarnAboutUnknownServices(ctx context.Context, out *printer.Printer, s *store.Store, where string, services ...string) {
	if len(services) == 0 {
		return
	}
	known, err := s.KnownServices(ctx)
	if err != nil {
		return // without the names there is no warning
	}
	for _, name := range services {
		if !slices.Contains(known, name) {
			out.Logf("warning: %s: service %q is in no channel and has no process yet%s\n", where, name, value.Meant(name, known...))
		}
	}
}
