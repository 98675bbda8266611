package main

import (
	"context"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// Waits of the operator, for a computer on which a call takes milliseconds. The defaults are
// longer.
const (
	maxRequestDuration   = time.Second      // maximum duration of a request
	quietTime            = 2 * time.Second  // before a certificate
	waitTimeout          = 90 * time.Second // until all processes follow the rules
	operatorPollInterval = 250 * time.Millisecond
)

// openOperator returns the store that controls the channels, and a function that closes it.
func openOperator(b *backend, published func(time.Time), on func(store.Event)) (*store.Store, func(context.Context) error, error) {
	n, err := nacos.Open(nacosConfig(b.nacosAddr, b.rulesGroup, b.dir))
	if err != nil {
		return nil, nil, err
	}
	replicas := map[string]int{}
	for _, s := range services {
		if s.channel != "" {
			replicas[s.name] = processesPerColor
		}
	}
	s := store.New(observedBackend{n, published},
		store.WithAuthor("examples/shop"), store.WithReplicas(replicas), store.WithPoll(operatorPollInterval),
		store.WithSettle(maxRequestDuration), store.WithQuiet(quietTime), store.WithTimeout(waitTimeout), store.WithRetryTimeout(waitTimeout), store.WithObserver(on))
	return s, n.Close, nil
}

// observedBackend is a backend that reports each publish of a channel's rules, with the time before the
// publish.
type observedBackend struct {
	store.Backend
	onPublish func(time.Time)
}

// Publish implements store.Backend.
func (w observedBackend) Publish(ctx context.Context, dataID, content, old string) error {
	before := time.Now()
	err := w.Backend.Publish(ctx, dataID, content, old)
	if err == nil && strings.HasPrefix(dataID, catalog.Channel) {
		w.onPublish(before)
	}
	return err
}
