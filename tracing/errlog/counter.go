package errlog

import (
	"context"
	"log/slog"
	"math/rand/v2"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// partName is the name under which agents report that they count log records; see package
// internal/control/verdict.
const partName = "logs"

// Counter counts the records of any logger. Its methods may be called concurrently.
type Counter struct {
	client   *sdk.Client
	outcomes *outcome.Recorder
}

// NewCounter returns a counter. From now on, the process reports that it counts its log records.
func NewCounter(client *sdk.Client) *Counter {
	client.AddPart(partName, sdk.PartFunc(func(*sdk.Channel) []sdk.Blocker { return nil }))
	return &Counter{client, client.Process().Outcomes}
}

// Count counts one record if its level is Warn or higher. ctx is the context of the record's request,
// or [context.Background]. Count does not allocate.
func (c *Counter) Count(ctx context.Context, level slog.Level) {
	if level < slog.LevelWarn || outcome.IsExampleLog(ctx) {
		return
	}
	isError := level >= slog.LevelError
	if trail := tracing.FromContext(ctx); trail != nil {
		seed := uint32(trail.Seed())
		for _, d := range trail.Decisions() {
			c.add(d.Channel, d.Color, isError)
			if isError && !outcome.IsTester(seed, trail.Lane()) {
				c.addOutcome(d.Channel, d.Color, seed)
			}
		}
		return
	}
	id := c.client.Identity()
	if ch := c.client.Rules().ActiveChannel(id.Service); ch != nil {
		c.add(ch.Name, id.Color, isError)
		// The record may belong to a tester. In doubt, it does not count against the new code.
		if isError && (id.Color != ch.Gray() || c.outcomes.TesterRequestsInFlight.Load() == 0) {
			c.addOutcome(ch.Name, id.Color, rand.Uint32())
		}
	}
}

func (c *Counter) add(channel string, color sdk.Color, isError bool) {
	if color == sdk.Neutral {
		return
	}
	counter := c.client.Activity().Counter(channel)
	if isError {
		counter.LoggedError(color)
	} else {
		counter.LoggedWarning(color)
	}
}

// addOutcome counts an error for the gate health, once for each seed.
func (c *Counter) addOutcome(channel string, color sdk.Color, seed uint32) {
	if counts := c.outcomes.Channel(channel); counts != nil && counts.IsMember() {
		counts.Count(outcome.Key{Kind: outcome.Log, Color: outcome.Color(color)}, seed, true, outcome.Untimed)
	}
}
