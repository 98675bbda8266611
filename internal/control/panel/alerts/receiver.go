package alerts

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/input/jsonstream"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Path is the path that accepts alerts of Alertmanager.
const Path = "/alerts"

// Receiver applies alerts to their channels. It is safe for concurrent use.
type Receiver struct {
	Store *store.Store
	Audit auth.AuditLog

	firingAlerts firingAlerts
}

// Results of an alert.
const (
	resultShareSetToZero = "zeroed"
	resultNoChange       = "nothing" // there is nothing to do
	resultRefused        = "refused"
	resultForbidden      = "forbidden"
	resultTryAgain       = "try again"
)

// outcome is the effect of alerts on their channel.
type outcome struct {
	Channel string `json:"channel"`
	Result  string `json:"result"`
	Detail  string `json:"detail,omitempty"`
}

// ServeHTTP shifts all traffic away from the new code of each channel that a firing alert names.
// Alertmanager sends a message again at once after a status of 5xx, after its group_interval after
// 4xx, and after its repeat_interval after 200.
func (h *Receiver) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	u := auth.UserFromRequest(r)
	all, err := readAlerts(r, u)
	if err != nil {
		h.Audit.Record(r, "alerts", slog.Any("error", err))
		status := http.StatusBadRequest
		if errors.Is(err, jsonstream.ErrTooLarge) {
			status = http.StatusRequestEntityTooLarge
		}
		http.Error(w, err.Error(), status)
		return
	}
	h.firingAlerts.record(all, time.Now())
	groups := groupFiringAlertsByChannel(all)
	out, status := make([]outcome, len(groups)), http.StatusOK
	h.applyToAllChannels(r.Context(), groups, func(i int, o outcome, cause *alert) {
		out[i] = o
		h.Audit.Record(r, "alert", slog.String("channel", o.Channel), slog.String("why", cause.reason), slog.Int("alerts", len(groups[i])),
			slog.String("result", o.Result), slog.String("detail", o.Detail))
	})
	for _, o := range out {
		switch {
		case o.Result == resultTryAgain:
			status = http.StatusServiceUnavailable
		case o.Result == resultForbidden && status == http.StatusOK:
			status = http.StatusForbidden
		case o.Result == resultRefused && status == http.StatusOK:
			status = http.StatusUnprocessableEntity
		}
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(out) // the client may have disconnected
}

// groupFiringAlertsByChannel returns the firing alerts of each channel, in the order of their first alerts.
func groupFiringAlertsByChannel(all []alert) (groups [][]alert) {
	index := map[string]int{}
	for _, a := range all {
		if !a.isFiring {
			continue
		}
		i, known := index[a.channel]
		if !known {
			i, groups = len(groups), append(groups, nil)
			index[a.channel] = i
		}
		groups[i] = append(groups[i], a)
	}
	return groups
}

// maxParallelChannels is the number of channels whose alerts are applied at the same time.
const maxParallelChannels = 16

// applyToAllChannels applies the alerts of each channel, so that a slow channel does not delay the others. It
// calls done concurrently, once for each group, and returns after the last call.
func (h *Receiver) applyToAllChannels(ctx context.Context, groups [][]alert, done func(group int, o outcome, cause *alert)) {
	var all errgroup.Group
	all.SetLimit(maxParallelChannels)
	for i, group := range groups {
		all.Go(func() error {
			o, cause := h.applyToChannel(ctx, group)
			done(i, o, cause)
			return nil
		})
	}
	_ = all.Wait() // the outcomes have the errors
}

// applyToChannel applies the firing alerts of one channel. The number of reads does not depend on the number
// of alerts. It also returns the alert that has decided the outcome.
func (h *Receiver) applyToChannel(ctx context.Context, group []alert) (outcome, *alert) {
	first, channel := &group[0], group[0].channel
	if channel == "" {
		return outcome{channel, resultRefused, "the alert has no label \"channel\"; add it to the alerting rule"}, first
	}
	if !first.sender.MayAlert(channel) { // a message has one sender, and only permitted alerts are remembered
		return outcome{channel, resultForbidden, "the role of " + first.sender.Name + " is limited to other channels"}, first
	}
	doc, err := h.Store.Document(ctx, channel)
	if err != nil {
		return outcomeOfError(channel, err), first
	}
	gray := doc.Gray()
	switch {
	case !doc.IsActive():
		return outcome{channel, resultNoChange, "no release is in progress"}, first
	case doc.Release.Back:
		return outcome{channel, resultNoChange, "the release is returning to the old code"}, first
	case isMending(doc.Channel):
		return outcome{channel, resultNoChange, "the release mends a service that is down with the old code"}, first
	case doc.Zero != nil && doc.Zero.Color == gray:
		return outcome{channel, resultNoChange, doc.Zero.String()}, first
	}
	a := newestAlertForColor(group, gray)
	if a == nil {
		return outcome{channel, resultNoChange, fmt.Sprintf("the alert is about %s, but the new code is on %s", first.color, gray)}, first
	}
	return h.setShareToZero(ctx, a, gray), a
}

// isMending reports whether the stable colour has lost a service that only the new code can serve. An
// emergency stop would then prolong the outage.
func isMending(ch *sdk.Channel) bool {
	gray := ch.Gray()
	return slices.ContainsFunc(ch.LackOf(gray.Other()).Services, func(service string) bool {
		// Until its deployment, the whole colour of a fix is waived.
		return ch.IsWaived(service, gray.Other()) && (!ch.IsWaived(service, gray) || len(ch.Waived.Of(gray)) == len(ch.Services))
	})
}

// newestAlertForColor returns the alert about a colour that began last, or nil. If that alert began before
// the last lift, all others did, too. An alert that was sent by hand is always the newest.
func newestAlertForColor(group []alert, color sdk.Color) (newest *alert) {
	for i := range group {
		a := &group[i]
		if about, err := sdk.ParseColor(a.color); a.color != "" && (err != nil || about != color) {
			continue
		}
		if a.startsAt.IsZero() {
			return a
		}
		if newest == nil || a.startsAt.After(newest.startsAt) {
			newest = a
		}
	}
	return newest
}

// setShareToZero sets the share of the colour with the new code to zero and keeps it there. It does not
// wait until the processes follow, because Alertmanager would send the alert again in the
// meantime.
func (h *Receiver) setShareToZero(ctx context.Context, a *alert, gray sdk.Color) outcome {
	channel := a.channel
	if !a.startsAt.IsZero() {
		lifted, err := h.Store.Lifted(ctx, channel)
		if err != nil {
			return outcomeOfError(channel, err)
		}
		if a.startsAt.Before(lifted) {
			return outcome{channel, resultNoChange, "the alert is ignored because it began before an operator ran lift"}
		}
	}
	if renewed, err := h.hasNewCode(ctx, channel, gray.Other()); err != nil {
		return outcomeOfError(channel, err)
	} else if renewed {
		return outcome{channel, resultRefused, fmt.Sprintf("%s has the new code too, so no colour with the old code can take the traffic", gray.Other())}
	}
	doc, err := h.Store.With(store.WithAuthor(a.sender.Name), store.WithTimeout(0)).Zero(ctx, channel, gray, a.reason)
	if doc.Channel != nil && doc.Zero != nil && doc.Zero.Color == gray {
		return outcome{channel, resultShareSetToZero, doc.Zero.String()}
	}
	return outcomeOfError(channel, err)
}

// hasNewCode reports whether the stable colour has the new code too. Only a release with a plan records that.
func (h *Receiver) hasNewCode(ctx context.Context, channel string, stable sdk.Color) (bool, error) {
	if rec, err := release.NewRunner(h.Store).Get(ctx, channel); err == nil && !rec.State.Over() {
		return rec.Code.Of(stable).Runs == record.NewCode, nil
	}
	return h.Store.Renewed(ctx, channel)
}

func outcomeOfError(channel string, err error) outcome {
	_, forbidden := errors.AsType[*transition.RuleError](err)
	if forbidden || errors.Is(err, store.ErrNotFound) {
		return outcome{channel, resultRefused, status.Line(err)}
	}
	return outcome{channel, resultTryAgain, status.Line(err)}
}
