package notify

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/outbound"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// receiver is one receiver. Its URL can be a secret, so errors contain only its host.
type receiver struct {
	plan.Notify // with the detected format

	url            *url.URL
	chatService    *chatService // nil: the receiver gets the message as JSON
	header         http.Header
	secret         string
	queue          chan Message
	recentRequests []time.Time // of the requests to a chat in the last minute
}

func newReceiver(n plan.Notify, lookup func(string) (string, bool)) (*receiver, error) {
	field := "url"
	address, err := plan.URL(n.URL).Expand(func(name string) string {
		value, _ := lookup(name)
		return value
	})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", field, err)
	}
	if n.URLFromEnv != "" {
		if address, _ = lookup(n.URLFromEnv); address == "" {
			return nil, message.About.NewError("urlFromEnv", textVariableUnset.NewError(n.URLFromEnv))
		}
	}
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
		if n.URLFromEnv != "" {
			return nil, message.About.NewError("urlFromEnv", textVariableNotURL.NewError(n.URLFromEnv))
		}
		return nil, fmt.Errorf("%s is not an HTTP URL: give the whole URL, beginning with https://", field)
	}
	if n.Format == "" {
		n.Format = detectFormat(u)
	}
	h := &receiver{Notify: n, url: u, chatService: chatServices[n.Format], header: http.Header{}, queue: make(chan Message, QueueSize)}
	for name, variable := range n.HeadersFromEnv {
		value, ok := lookup(variable)
		if !ok {
			return nil, message.About.NewError("headersFromEnv."+name, textVariableUnset.NewError(variable))
		}
		h.header.Set(name, value)
	}
	if n.SecretFromEnv != "" {
		if h.secret, _ = lookup(n.SecretFromEnv); h.secret == "" {
			return nil, message.About.NewError("secretFromEnv", textVariableUnset.NewError(n.SecretFromEnv))
		}
	}
	return h, nil
}

// shouldSkipForRateLimit reports whether a message about a step would use what a chat has left for more important
// messages. A robot that exceeds its rate is blocked, by DingTalk for ten minutes.
func (h *receiver) shouldSkipForRateLimit(m Message, now time.Time) bool {
	h.recentRequests = slices.DeleteFunc(h.recentRequests, func(at time.Time) bool { return now.Sub(at) >= time.Minute })
	isRoutine := (m.Event == plan.StepBegun || m.Event == plan.StepEnded) && !m.IsLastChanceToAbort
	return h.chatService != nil && isRoutine && len(h.recentRequests) >= h.chatService.messagesPerMinute/2
}

// newRequest returns the signed request for a message.
func (h *receiver) newRequest(ctx context.Context, m Message, now time.Time) (*http.Request, error) {
	if h.Panel != "" {
		m.Link = strings.TrimSuffix(h.Panel, "/") + "/channels/" + url.PathEscape(m.Channel)
	}
	target, content := *h.url, any(m)
	if h.chatService != nil {
		query := target.Query()
		content = h.chatService.buildBody(h.chatService.formatText(m, cmp.Or(wordings[h.Language], english)), h.secret, now, query)
		target.RawQuery = query.Encode()
	}
	body, err := json.Marshal(content)
	if err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, target.String(), bytes.NewReader(body))
	if err != nil {
		return nil, outbound.WithoutURL(err)
	}
	req.Header = h.header.Clone()
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set(headerID, m.ID)
	req.Header.Set(headerEvent, string(m.Event))
	if h.secret != "" && h.chatService == nil {
		stamp := strconv.FormatInt(now.Unix(), 10)
		req.Header.Set(headerTimestamp, stamp)
		req.Header.Set(headerSignature, sign(h.secret, stamp, body))
	}
	return req, nil
}

// permanentError is a failure that a retry cannot fix.
type permanentError struct{ error }

// post sends a message once. It returns the status and the beginning of the answer, without secrets.
func (h *receiver) post(ctx context.Context, client *http.Client, m Message) (answer string, err error) {
	now := time.Now()
	req, err := h.newRequest(ctx, m, now)
	if err != nil {
		return "", permanentError{err}
	}
	h.recentRequests = append(h.recentRequests, now)
	resp, err := outbound.Client{HTTP: client, Secret: h.secret}.Do(req)
	answer = toSingleLine(resp.Summary)
	switch code, body := resp.Code, resp.Body; {
	case errors.Is(err, outbound.ErrNotAnswered):
		return answer, permanentError{err}
	case err != nil:
		return "", err
	case code/100 == 2 && h.chatService == nil:
		return answer, checkJSONResponse(string(body))
	case code/100 == 2 && resp.ReadErr != nil:
		return answer, resp.ReadErr
	case code/100 == 2:
		return answer, h.chatService.checkResponse(string(body))
	case code/100 == 5, code == http.StatusTooManyRequests, code == http.StatusRequestTimeout:
		return answer, errors.New("the receiver is busy or has failed")
	}
	return answer, permanentError{errors.New("the receiver has refused the message")}
}
