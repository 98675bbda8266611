package instances

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/external"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/registry/guard"
	"github.com/bluegreen-go/bluegreen/internal/report/reportread"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// searchInterval is the pause between two searches for new records and services.
const searchInterval = 2 * time.Second

// guardSet runs the guards of one command: one for each service and colour.
type guardSet struct {
	client *session.Client
	flags  guardFlags
	target connect.Target
	api    *guard.Admin
	cfg    guard.Config

	finder   *external.Finder // nil with --record
	channels *store.Store     // nil without --channel
	started  []string         // the services that have guards
	cleanups []func()
}

// open connects to Nacos and reads the records once, so that a wrong address or API fails the command at once.
func (s *guardSet) open(ctx context.Context) error {
	if s.flags.channel != "" {
		conn, err := s.client.Connect(ctx, s.target)
		if err != nil {
			return err
		}
		s.cleanups = append(s.cleanups, func() { _ = connect.Close(conn.Close) }) // the connection has only read
		s.channels = store.New(conn.Backend)
	}
	for _, record := range s.cfg.Records {
		if _, err := s.api.List(ctx, s.cfg.Group, record); err != nil {
			return err
		}
	}
	if len(s.cfg.Records) > 0 {
		return nil
	}
	names, end, err := s.target.RegistryReader().Open()
	if err != nil {
		return err
	}
	s.cleanups = append(s.cleanups, end)
	s.finder = &external.Finder{
		Registry: s.api, Group: s.cfg.Group, ColorOf: s.cfg.ColorOf,
		ListNames: func() ([]string, error) { return names.Services(s.cfg.Group) },
	}
	return s.finder.Search(ctx)
}

func (s *guardSet) close() {
	for _, cleanup := range slices.Backward(s.cleanups) {
		cleanup()
	}
}

// recordsOf returns the records of a service.
func (s *guardSet) recordsOf(service string) []string {
	if s.finder == nil {
		return s.cfg.Records
	}
	return s.finder.Records(service)
}

// findNewServices returns the services that need guards and have none yet.
func (s *guardSet) findNewServices(ctx context.Context) (found []string, _ error) {
	if s.channels == nil {
		return slices.DeleteFunc([]string{s.flags.service}, s.isStarted), nil
	}
	doc, err := s.channels.Document(ctx, s.flags.channel)
	if err != nil {
		return nil, err
	}
	for _, service := range doc.Services {
		if !s.isStarted(service) && s.finder.NeedsGuard(service) {
			found = append(found, service)
		}
	}
	if len(found) == 0 {
		return nil, nil
	}
	// The SDK leaves its keys out of metadata that would be too long, so only the reports are proof.
	candidates := slices.Clone(found)
	reports, err := s.channels.Agents(reportread.WithSelection(ctx, func(service string) bool { return slices.Contains(candidates, service) }))
	if err != nil {
		return nil, err
	}
	for i := range reports {
		if id := reports[i].Identity; id.Version != sdk.Guarded && id.Color != sdk.Neutral {
			found = slices.DeleteFunc(found, func(service string) bool { return service == id.Service })
		}
	}
	return found, nil
}

func (s *guardSet) isStarted(service string) bool { return slices.Contains(s.started, service) }

// manage applies the rules to the instances until ctx ends. A service keeps its guards when it leaves the channel.
func (s *guardSet) manage(ctx context.Context) error {
	log := s.client.Out.Logger()
	var clients []*sdk.Client
	defer func() { s.shutDown(ctx, clients) }()
	services, err := s.findNewServices(ctx)
	switch {
	case errors.Is(err, store.ErrNotFound): // on Kubernetes, the controller creates the channel later
		log.Warn("the channel does not exist; waiting for it", "channel", s.flags.channel)
	case err != nil:
		return err
	case len(services) == 0:
		log.Warn("no service of the channel has instances with a colour and without the SDK; waiting for some", "channel", s.flags.channel)
	}
	for isFailing := err != nil; ; {
		for _, service := range services {
			started, err := s.startGuards(service)
			if clients = append(clients, started...); err != nil {
				return err
			}
			log.Info("applying the rules to the instances; interrupt to stop", "service", service, "records", s.recordsOf(service))
		}
		if !pause.For(ctx, searchInterval) {
			return nil
		}
		if services, err = s.search(ctx); err != nil && !isFailing && ctx.Err() == nil {
			log.Warn("cannot search for new records and services; retrying", "error", err)
		}
		isFailing = err != nil
	}
}

// search updates the records, and returns the result of findNewServices.
func (s *guardSet) search(ctx context.Context) ([]string, error) {
	var searchErr error
	if s.finder != nil {
		searchErr = s.finder.Search(ctx)
	}
	services, err := s.findNewServices(ctx)
	return services, errors.Join(searchErr, err)
}

// startGuards starts a guard for each colour of a service, and returns their clients, also after an error.
func (s *guardSet) startGuards(service string) (clients []*sdk.Client, _ error) {
	s.started = append(s.started, service)
	cfg := s.cfg
	if s.finder != nil {
		cfg.FindRecords = func() []string { return s.finder.Records(service) }
	}
	for _, color := range sdk.Colors {
		client, err := external.StartClient(s.target.Nacos, service, color, s.client.Out.Logger())
		if err != nil {
			return clients, err
		}
		clients = append(clients, client)
		guard.Start(client, s.api, cfg)
	}
	return clients, nil
}

func (s *guardSet) shutDown(ctx context.Context, clients []*sdk.Client) {
	for _, c := range clients {
		stop, cancel := context.WithTimeout(context.WithoutCancel(ctx), connect.CloseTimeout)
		if err := c.Shutdown(stop); err != nil {
			s.client.Out.Logger().Warn("failed to shut down the SDK client", "error", err)
		}
		cancel()
	}
}
