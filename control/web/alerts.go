package web

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"mime"
	"net/http"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/control/view"
	"github.com/bluegreen-go/bluegreen/internal/input/jsonstream"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// alertsPath is the path that accepts alerts of Alertmanager.
const alertsPath = "/alerts"

// Limits of a message.
const (
	maxAlerts     = 16 << 20 // bytes
	maxAlertSize  = 1 << 20  // bytes
	maxAlertCount = 20_000
)

// alert is what the panel uses of one alert.
type alert struct {
	id       [sha256.Size]byte // hash of the labels
	isFiring bool
	channel  string
	color    string    // the colour that the alert is about; empty: any
	why      string    // the reason that is published in the channel's document
	startsAt time.Time // zero: the alert was sent by hand
	from     user
}

// sentAlert is one alert of an Alertmanager message.
type sentAlert struct {
	Status      string            `json:"status"`
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
	StartsAt    time.Time         `json:"startsAt"`
}

const firing = "firing"

func (s *sentAlert) alert(from user) alert {
	why := "alert " + s.Labels["alertname"]
	if summary := s.Annotations["summary"]; summary != "" {
		why += ": " + summary
	}
	return alert{
		id:       sha256.Sum256(fmt.Appendf(nil, "%q", s.Labels)), // fmt prints maps in the order of their keys
		isFiring: s.Status == firing, startsAt: s.StartsAt, from: from,
		channel: shortLabel(s.Labels["channel"]), color: shortLabel(s.Labels["color"]), why: shortLabel(why),
	}
}

func shortLabel(text string) string {
	const most = 200
	if utf8.RuneCountInString(text) > most {
		return string([]rune(text)[:most]) + "…"
	}
	return text
}

// Results of an alert.
const (
	zeroed   = "zeroed"
	nothing  = "nothing" // there is nothing to do
	refused  = "refused"
	tryAgain = "try again"
)

// outcome is the effect of alerts on their channel.
type outcome struct {
	Channel string `json:"channel"`
	Result  string `json:"result"`
	Detail  string `json:"detail,omitempty"`
}

// alerts shifts all traffic away from the new code of each channel that a firing alert names.
// Alertmanager sends a message again at once after a status of 5xx, after its group_interval after
// 4xx, and after its repeat_interval after 200.
func (p *Panel) alerts(w http.ResponseWriter, r *http.Request) {
	u := userOf(r)
	if !p.limits.alerts.allow(u.name) {
		p.tooMany(w, r)
		return
	}
	all, err := readAlerts(r, u)
	if err != nil {
		p.audit(r, "alerts", slog.Any("error", err))
		status := http.StatusBadRequest
		if errors.Is(err, jsonstream.ErrTooLarge) {
			status = http.StatusRequestEntityTooLarge
		}
		http.Error(w, err.Error(), status)
		return
	}
	p.firing.note(all, time.Now())
	groups := firingByChannel(all)
	out, status := make([]outcome, len(groups)), http.StatusOK
	p.alarmAll(r.Context(), groups, func(i int, o outcome, cause *alert) {
		out[i] = o
		p.audit(r, "alert", slog.String("channel", o.Channel), slog.String("why", cause.why), slog.Int("alerts", len(groups[i])),
			slog.String("result", o.Result), slog.String("detail", o.Detail))
	})
	for _, o := range out {
		switch {
		case o.Result == tryAgain:
			status = http.StatusServiceUnavailable
		case o.Result == refused && status == http.StatusOK:
			status = http.StatusUnprocessableEntity
		}
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(out) // the client may have disconnected
}

var errManyAlerts = fmt.Errorf("the message is %w of %s or %d alerts: set max_alerts in Alertmanager's webhook_config",
	jsonstream.ErrTooLarge, value.Size(maxAlerts), maxAlertCount)

// readAlerts reads an Alertmanager message, or a form with channel, color and why.
func readAlerts(r *http.Request, from user) (all []alert, err error) {
	if r.ContentLength > maxAlerts {
		return nil, errManyAlerts
	}
	if kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); kind != "application/json" {
		if err := r.ParseForm(); err != nil {
			return nil, err
		}
		byHand := sentAlert{
			Status: firing, Labels: map[string]string{"channel": r.Form.Get("channel"), "color": r.Form.Get("color"), "alertname": "by hand"},
			Annotations: map[string]string{"summary": r.Form.Get("why")},
		}
		return []alert{byHand.alert(from)}, nil
	}
	in := jsonstream.New(r.Body, maxAlertSize)
	err = in.Object(func(field string) error {
		if !strings.EqualFold(field, "alerts") {
			return in.Skip()
		}
		return in.List(func() error {
			if len(all) == maxAlertCount {
				return errManyAlerts
			}
			var sent sentAlert
			if err := in.Decode(&sent); err != nil {
				return fmt.Errorf("alert %d: %w", len(all)+1, err)
			}
			all = append(all, sent.alert(from))
			return nil
		})
	})
	switch _, isLarge := errors.AsType[*http.MaxBytesError](err); {
	case isLarge || errors.Is(err, errManyAlerts):
		return nil, errManyAlerts
	case err != nil:
		return nil, fmt.Errorf("the Alertmanager message cannot be read: %w", err)
	case len(all) == 0:
		return nil, errors.New(`the body is not an Alertmanager message: "alerts" is missing or empty`)
	}
	return all, nil
}

// firingByChannel returns the firing alerts of each channel, in the order of their first alerts.
func firingByChannel(all []alert) (groups [][]alert) {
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

// maxAlarms is the number of channels whose alerts are applied at the same time.
const maxAlarms = 16

// alarmAll applies the alerts of each channel, so that a slow channel does not delay the others. It
// calls done concurrently, once for each group, and returns after the last call.
func (p *Panel) alarmAll(ctx context.Context, groups [][]alert, done func(group int, o outcome, cause *alert)) {
	var all sync.WaitGroup
	slots := make(chan struct{}, maxAlarms)
	for i, group := range groups {
		slots <- struct{}{}
		all.Go(func() {
			defer func() { <-slots }()
			o, cause := p.alarm(ctx, group)
			done(i, o, cause)
		})
	}
	all.Wait()
}

// alarm applies the firing alerts of one channel. The number of reads does not depend on the number
// of alerts. It also returns the alert that has decided the outcome.
func (p *Panel) alarm(ctx context.Context, group []alert) (outcome, *alert) {
	first, channel := &group[0], group[0].channel
	if channel == "" {
		return outcome{channel, refused, "the alert has no label channel"}, first
	}
	doc, err := p.store.Document(ctx, channel)
	if err != nil {
		return failed(channel, err), first
	}
	gray := doc.Gray()
	switch {
	case !doc.IsActive():
		return outcome{channel, nothing, "no release goes on"}, first
	case doc.Zero != nil && doc.Zero.Color == gray:
		return outcome{channel, nothing, doc.Zero.String()}, first
	}
	a := newestAbout(group, gray)
	if a == nil {
		return outcome{channel, nothing, fmt.Sprintf("it is about %s; the new code is on %s", first.color, gray)}, first
	}
	return p.zeroFor(ctx, a, gray), a
}

// newestAbout returns the alert about a colour that began last, or nil. If that alert began before
// the last lift, all others did, too. An alert that was sent by hand is always the newest.
func newestAbout(group []alert, color sdk.Color) (newest *alert) {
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

// zeroFor sets the share of the colour with the new code to zero and keeps it there. It does not
// wait until the processes follow, because Alertmanager would send the alert again in the
// meantime.
func (p *Panel) zeroFor(ctx context.Context, a *alert, gray sdk.Color) outcome {
	channel := a.channel
	if !a.startsAt.IsZero() {
		lifted, err := p.store.Lifted(ctx, channel)
		if err != nil {
			return failed(channel, err)
		}
		if a.startsAt.Before(lifted) {
			return outcome{channel, nothing, "an operator has lifted it since the alert began"}
		}
	}
	if renewed, err := p.store.Renewed(ctx, channel); err != nil {
		return failed(channel, err)
	} else if renewed {
		return outcome{channel, refused, fmt.Sprintf("%s has new code, too: there is no way back", gray.Other())}
	}
	doc, err := p.as(a.from, store.WithTimeout(0)).Zero(ctx, channel, gray, a.why)
	if doc.Channel != nil && doc.Zero != nil && doc.Zero.Color == gray {
		return outcome{channel, zeroed, doc.Zero.String()}
	}
	return failed(channel, err)
}

func failed(channel string, err error) outcome {
	_, forbidden := errors.AsType[*store.RuleError](err)
	if forbidden || errors.Is(err, store.ErrNotFound) {
		return outcome{channel, refused, view.Line(err)}
	}
	return outcome{channel, tryAgain, view.Line(err)}
}
