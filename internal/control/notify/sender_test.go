package notify

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
)

// fakeNetwork is a network in memory. A function per host determines the response.
type fakeNetwork struct {
	mu               sync.Mutex
	handlerByHost    map[string]func(*http.Request) (int, error)
	receivedRequests []string // host, event and attempt, in the order of arrival
	attemptCounts    map[string]int
}

func (w *fakeNetwork) RoundTrip(r *http.Request) (*http.Response, error) {
	w.mu.Lock()
	key := r.URL.Host + " " + r.Header.Get(headerEvent)
	w.attemptCounts[key]++
	w.receivedRequests = append(w.receivedRequests, fmt.Sprintf("%s #%d", key, w.attemptCounts[key]))
	answer := w.handlerByHost[r.URL.Host]
	w.mu.Unlock()
	code, err := answer(r)
	if err != nil {
		return nil, err
	}
	return &http.Response{StatusCode: code, Status: fmt.Sprint(code, " ", http.StatusText(code)), Body: io.NopCloser(strings.NewReader("")), Request: r}, nil
}

// attemptCount returns the number of attempts for a host and event.
func (w *fakeNetwork) attemptCount(key string) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.attemptCounts[key]
}

func respondWithStatus(code int) func(*http.Request) (int, error) {
	return func(*http.Request) (int, error) { return code, nil }
}

func refuseConnection(*http.Request) (int, error) { return 0, errors.New("connection refused") }

func neverRespond(r *http.Request) (int, error) {
	<-r.Context().Done()
	return 0, r.Context().Err()
}

// failureLog collects the failed messages.
type failureLog struct {
	mu      sync.Mutex
	entries []string
}

func (o *failureLog) add(m Message, host string, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.entries = append(o.entries, fmt.Sprintf("%s %s: %v", host, m.Event, err))
}

func newMessage(e plan.Event) Message {
	return Message{ID: "c/r/1/" + string(e), Event: e, Channel: "c"}
}

func openSender(t *testing.T, hosts map[string]func(*http.Request) (int, error), events ...plan.Event) (*Sender, *fakeNetwork, *failureLog) {
	t.Helper()
	w, o := &fakeNetwork{handlerByHost: hosts, attemptCounts: map[string]int{}}, &failureLog{}
	var to []plan.Notify
	for host := range hosts {
		to = append(to, plan.Notify{URL: "http://" + host + "/secret-path", Events: events})
	}
	s, err := Open(to, func(string) (string, bool) { return "", false }, WithTransport(w), WithFailed(o.add))
	if err != nil {
		t.Fatal(err)
	}
	return s, w, o
}

// If a server is down, slow or returns an error, the sender retries in the background. Other
// receivers are not delayed.
func TestRetriesDoNotDelayOtherReceivers(t *testing.T) {
	tests := []struct {
		name   string
		answer func(*http.Request) (int, error)
		tries  int
		want   string // in the error
		within time.Duration
	}{
		{"down", refuseConnection, Attempts, "connection refused", 40 * time.Second},
		{"slow", neverRespond, Attempts, "deadline exceeded", 70 * time.Second},
		{"500", respondWithStatus(500), Attempts, "500 Internal Server Error", 40 * time.Second},
		{"429", respondWithStatus(429), Attempts, "429", 40 * time.Second},
		{"404", respondWithStatus(404), 1, "404 Not Found", 0},
		{"redirect", respondWithStatus(302), 1, "302", 0},
		{"fine", respondWithStatus(204), 1, "", 0},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, w, o := openSender(t, map[string]func(*http.Request) (int, error){"one": tt.answer, "two": respondWithStatus(200)})
				begin := time.Now()
				s.Send(newMessage(plan.Begun))
				if took := time.Since(begin); took != 0 {
					t.Errorf("Send took %s", took)
				}
				synctest.Wait()
				if w.attemptCount("two begun") != 1 {
					t.Error("the other one was not told at once")
				}
				s.Close(t.Context())
				if took := time.Since(begin); took > tt.within {
					t.Errorf("took %s, want at most %s", took, tt.within)
				}
				if got := w.attemptCount("one begun"); got != tt.tries {
					t.Errorf("got %d attempts, want %d", got, tt.tries)
				}
				got := strings.Join(o.entries, "\n")
				if (got == "") != (tt.want == "") || !strings.Contains(got, tt.want) || strings.Contains(got, "secret-path") {
					t.Errorf("got failures %q, want %q", got, tt.want)
				}
			})
		})
	}
}

// Messages arrive in order even if the first ones need a retry.
func TestMessagesStayInOrderAcrossRetries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := 0
		s, w, _ := openSender(t, map[string]func(*http.Request) (int, error){"one": func(*http.Request) (int, error) {
			n++
			if n <= 2 {
				return 503, nil
			}
			return 200, nil
		}}, plan.Begun, plan.Finished)
		for _, e := range []plan.Event{plan.Begun, plan.StepBegun, plan.Finished} {
			s.Send(newMessage(e))
		}
		s.Close(t.Context())
		if got, want := strings.Join(w.receivedRequests, ", "), "one begun #1, one begun #2, one begun #3, one finished #1"; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	})
}

// Close does not wait for a server that does not respond, and reports the lost messages.
func TestCloseReportsUnsentMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, _, o := openSender(t, map[string]func(*http.Request) (int, error){"one": neverRespond})
		for range QueueSize + 10 {
			s.Send(newMessage(plan.StepBegun))
		}
		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		begin := time.Now()
		s.Close(ctx)
		if took := time.Since(begin); took != 3*time.Second {
			t.Errorf("took %s, want the limit of 3s", took)
		}
		s.Send(newMessage(plan.Finished))
		s.Close(ctx)
		if got := len(o.entries); got != QueueSize+11 {
			t.Errorf("%d messages are reported, want all %d", got, QueueSize+11)
		}
	})
}

// A real server receives a signed request, and Verify accepts only that request.
func TestVerifyAcceptsOnlyTheSignedRequest(t *testing.T) {
	var body []byte
	var header http.Header
	srv := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ = io.ReadAll(r.Body)
		header = r.Header
	}))
	defer srv.Close()
	env := map[string]string{"HOOK_SECRET": "s3cret", "HOOK_TOKEN": "Bearer x"}
	lookup := func(name string) (string, bool) { v, ok := env[name]; return v, ok }
	s, err := Open([]plan.Notify{{URL: srv.URL, SecretFromEnv: "HOOK_SECRET", HeadersFromEnv: map[string]string{"authorization": "HOOK_TOKEN"}}}, lookup)
	if err != nil {
		t.Fatal(err)
	}
	s.Send(newMessage(plan.GateFailed))
	s.Close(t.Context())
	var m Message
	if err := json.Unmarshal(body, &m); err != nil || m.Event != plan.GateFailed || header.Get("Authorization") != "Bearer x" || header.Get(headerID) != m.ID {
		t.Errorf("got %s with %v: %v", body, header, err)
	}
	now := time.Now()
	tests := []struct {
		name   string
		secret string
		header http.Header
		body   string
		now    time.Time
		ok     bool
	}{
		{"as sent", "s3cret", header, string(body), now, true},
		{"another secret", "other", header, string(body), now, false},
		{"another body", "s3cret", header, string(body) + " ", now, false},
		{"later", "s3cret", header, string(body), now.Add(time.Hour), false},
		{"without headers", "s3cret", http.Header{}, string(body), now, false},
	}
	for _, tt := range tests {
		if err := Verify(tt.secret, tt.header, []byte(tt.body), tt.now, 5*time.Minute); (err == nil) != tt.ok || err != nil && !errors.Is(err, errSignature) {
			t.Errorf("%s: got %v, want good %v", tt.name, err, tt.ok)
		}
	}
}

// If a variable is not set, its receiver gets no messages, because they would be unsigned.
func TestReceiverWithUnsetVariableGetsNoMessages(t *testing.T) {
	none := func(string) (string, bool) { return "", false }
	w := &fakeNetwork{handlerByHost: map[string]func(*http.Request) (int, error){"a": respondWithStatus(200), "b": respondWithStatus(200), "c": respondWithStatus(200)}, attemptCounts: map[string]int{}}
	s, err := Open([]plan.Notify{
		{URL: "http://a", SecretFromEnv: "HOOK_SECRET"}, {URL: "http://b", HeadersFromEnv: map[string]string{"X-Token": "HOOK_TOKEN"}}, {URL: "http://c"},
	}, none, WithTransport(w))
	for _, want := range []string{"notify[0].secretFromEnv: the variable HOOK_SECRET is not set", "notify[1].headersFromEnv.X-Token: the variable HOOK_TOKEN"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	s.Send(newMessage(plan.Begun))
	s.Close(t.Context())
	if got := strings.Join(w.receivedRequests, ", "); got != "c begun #1" {
		t.Errorf("got %s", got)
	}
}
