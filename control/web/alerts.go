package web

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"mime"
	"net/http"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/control/view"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// alertsPath is the path that accepts alerts of Alertmanager.
const alertsPath = "/alerts"

// maxAlerts is the largest accepted message, in bytes.
const maxAlerts = 1 << 20

// alert is one alert of an Alertmanager message.
type alert struct {
	Status      string            `json:"status"`
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
	StartsAt    time.Time         `json:"startsAt"`
}

// id identifies an alert by its labels. fmt prints maps in the order of their keys, so equal
// labels have equal texts.
func (a *alert) id() string { return fmt.Sprint(a.Labels) }

const firing = "firing"

// why returns the reason that is published in the channel's document.
func (a *alert) why() string {
	const most = 200
	text := "alert " + a.Labels["alertname"]
	if s := a.Annotations["summary"]; s != "" {
		text += ": " + s
	}
	if r := []rune(text); len(r) > most {
		text = string(r[:most]) + "…"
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

// outcome is the effect of an alert on its channel.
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
	all, err := readAlerts(r)
	if err != nil {
		p.audit(r, "alerts", slog.Any("error", err))
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	out, status := []outcome{}, http.StatusOK
	for i := range all {
		a := &all[i]
		p.firing.note(u, a, time.Now())
		channel := a.Labels["channel"]
		if a.Status != firing || slices.ContainsFunc(out, func(o outcome) bool { return o.Channel == channel && o.Result == zeroed }) {
			continue
		}
		o := outcome{Channel: channel, Result: refused, Detail: "the alert has no label channel"}
		if channel != "" {
			o = p.alarm(r.Context(), u, a)
		}
		p.audit(r, "alert", slog.String("channel", channel), slog.String("why", a.why()), slog.String("result", o.Result), slog.String("detail", o.Detail))
		out = append(out, o)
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

// readAlerts reads an Alertmanager message, or a form with channel, color and why.
func readAlerts(r *http.Request) ([]alert, error) {
	if kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); kind != "application/json" {
		if err := r.ParseForm(); err != nil {
			return nil, err
		}
		return []alert{{
			Status: firing, Labels: map[string]string{"channel": r.Form.Get("channel"), "color": r.Form.Get("color"), "alertname": "by hand"},
			Annotations: map[string]string{"summary": r.Form.Get("why")},
		}}, nil
	}
	var message struct {
		Alerts []alert `json:"alerts"`
	}
	if err := json.NewDecoder(r.Body).Decode(&message); err != nil {
		return nil, fmt.Errorf("no message of Alertmanager's: %w", err)
	}
	if len(message.Alerts) == 0 {
		return nil, errors.New(`no message of Alertmanager's: "alerts" is missing or empty`)
	}
	return message.Alerts, nil
}

// alarm sets the share of the colour with the new code to zero and keeps it there. It does not
// wait until the processes follow, because Alertmanager would send the alert again in the
// meantime.
func (p *Panel) alarm(ctx context.Context, u user, a *alert) outcome {
	channel := a.Labels["channel"]
	doc, err := p.store.Document(ctx, channel)
	if err != nil {
		return failed(channel, err)
	}
	gray := doc.Gray()
	switch {
	case !doc.IsActive():
		return outcome{channel, nothing, "no release goes on"}
	case doc.Zero != nil && doc.Zero.Color == gray:
		return outcome{channel, nothing, doc.Zero.String()}
	}
	if about := a.Labels["color"]; about != "" {
		if color, err := sdk.ParseColor(about); err != nil || color != gray {
			return outcome{channel, nothing, fmt.Sprintf("it is about %s; the new code is on %s", about, gray)}
		}
	}
	if !a.StartsAt.IsZero() {
		lifted, err := p.store.Lifted(ctx, channel)
		if err != nil {
			return failed(channel, err)
		}
		if a.StartsAt.Before(lifted) {
			return outcome{channel, nothing, "an operator has lifted it since the alert began"}
		}
	}
	if renewed, err := p.store.Renewed(ctx, channel); err != nil {
		return failed(channel, err)
	} else if renewed {
		return outcome{channel, refused, fmt.Sprintf("%s has new code, too: there is no way back", gray.Other())}
	}
	doc, err = p.as(u, store.WithTimeout(0)).Zero(ctx, channel, gray, a.why())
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
