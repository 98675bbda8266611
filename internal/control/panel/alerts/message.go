package alerts

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"mime"
	"net/http"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/input/jsonstream"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

// Limits of a message.
const (
	MaxMessageSize = 16 << 20 // bytes
	maxAlertSize   = 1 << 20  // bytes
	maxAlertCount  = 20_000
)

// alert is what the panel uses of one alert.
type alert struct {
	id       [sha256.Size]byte // hash of the labels
	isFiring bool
	channel  string
	color    string    // the colour that the alert is about; empty: any
	reason   string    // the reason that is published in the channel's document
	startsAt time.Time // zero: the alert was sent by hand
	sender   auth.User
}

// alertJSON is one alert of an Alertmanager message.
type alertJSON struct {
	Status      string            `json:"status"`
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
	StartsAt    time.Time         `json:"startsAt"`
}

const statusFiring = "firing"

func (s *alertJSON) toAlert(from auth.User) alert {
	why := "alert " + s.Labels["alertname"]
	if summary := s.Annotations["summary"]; summary != "" {
		why += ": " + summary
	}
	return alert{
		id:       sha256.Sum256(fmt.Appendf(nil, "%q", s.Labels)), // fmt prints maps in the order of their keys
		isFiring: s.Status == statusFiring, startsAt: s.StartsAt, sender: from,
		channel: truncateLabel(s.Labels["channel"]), color: truncateLabel(s.Labels["color"]), reason: truncateLabel(why),
	}
}

func truncateLabel(text string) string {
	const maxRunes = 200
	if utf8.RuneCountInString(text) > maxRunes {
		return string([]rune(text)[:maxRunes]) + "…"
	}
	return text
}

var errTooManyAlerts = fmt.Errorf("the message is %w of %s or %d alerts: set max_alerts in Alertmanager's webhook_config",
	jsonstream.ErrTooLarge, value.Size(MaxMessageSize), maxAlertCount)

// readAlerts reads an Alertmanager message, or a form with channel, color and why.
func readAlerts(r *http.Request, from auth.User) (all []alert, err error) {
	if r.ContentLength > MaxMessageSize {
		return nil, errTooManyAlerts
	}
	if kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); kind != "application/json" {
		if err := r.ParseForm(); err != nil {
			return nil, err
		}
		byHand := alertJSON{
			Status: statusFiring, Labels: map[string]string{"channel": r.Form.Get("channel"), "color": r.Form.Get("color"), "alertname": "by hand"},
			Annotations: map[string]string{"summary": r.Form.Get("why")},
		}
		return []alert{byHand.toAlert(from)}, nil
	}
	in := jsonstream.New(r.Body, maxAlertSize)
	err = in.Object(func(field string) error {
		if !strings.EqualFold(field, "alerts") {
			return in.Skip()
		}
		return in.List(func() error {
			if len(all) == maxAlertCount {
				return errTooManyAlerts
			}
			var sent alertJSON
			if err := in.Decode(&sent); err != nil {
				return fmt.Errorf("alert %d: %w", len(all)+1, err)
			}
			all = append(all, sent.toAlert(from))
			return nil
		})
	})
	switch _, isLarge := errors.AsType[*http.MaxBytesError](err); {
	case isLarge || errors.Is(err, errTooManyAlerts):
		return nil, errTooManyAlerts
	case err != nil:
		return nil, fmt.Errorf("the Alertmanager message cannot be read: %w", err)
	case len(all) == 0:
		return nil, errors.New(`the body is not an Alertmanager message: "alerts" is missing or empty`)
	}
	return all, nil
}
