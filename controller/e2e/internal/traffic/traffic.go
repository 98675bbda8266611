// Package traffic sends a steady load to the entry of the test services, and records the path of
// each request.
package traffic

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"
)

const (
	senderCount     = 4
	requestInterval = 100 * time.Millisecond // between two requests of a sender
	requestTimeout  = time.Minute            // of a request; a busy machine must not cause failures
)

// Path is the URL path of the requests.
const Path = "/call"

// GRPCService is the test service that serves gRPC instead of HTTP.
const GRPCService = "stock"

// EntryService is the test service that is an entry inside the channel.
const EntryService = "web"

// With this setting, a service consumes [Topic] from [NameServer], in a group with the service's name.
const (
	SettingConsumes = "consumes"
	Topic           = "orders"
	NameServer      = "127.0.0.1:9876"
)

// BrokenHop is the error of a request that an entry has passed to a process that did not answer.
const BrokenHop = "the other colour of the entry has not answered"

// Hop describes the process that has handled one part of a request.
type Hop struct {
	Service, Pod string
	Color        string // empty for a process without a colour
	Tag          string // of its image
	Version      string // BLUE_GREEN_VERSION
	Setting      string // the value from its ConfigMap, if it has one
	Document     string // the content of [Document], if it reads that
	IsActive     bool   // a channel was active from the start to the end of the hop
}

// Answer is the body of each response of a test service.
type Answer struct {
	Hops  []Hop  // this process, followed by those that it has called
	Error string // empty if the request has succeeded
}

// Call sends one request. The answer contains any error.
func Call(ctx context.Context, client *http.Client, url string) Answer {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return Answer{Error: err.Error()}
	}
	response, err := client.Do(request)
	if err != nil {
		return Answer{Error: err.Error()}
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode == http.StatusBadGateway && len(response.Cookies()) > 0 { // the 502 of a balancer has no cookie
		return Answer{Error: BrokenHop}
	}
	var answer Answer
	if err := json.NewDecoder(response.Body).Decode(&answer); err != nil {
		answer.Error = fmt.Sprintf("failed to decode the response from %s with status %s: %v", url, response.Status, err)
	}
	return answer
}

// Request is the record of one request.
type Request struct {
	Start, End time.Time
	Answer
}

// Load is a running load. Its methods may be called concurrently.
type Load struct {
	stop    chan struct{}
	senders sync.WaitGroup

	mu       sync.Mutex
	requests []Request
}

// Start sends up to 40 requests a second to the URL until [Load.Stop].
func Start(url string) *Load {
	l := &Load{stop: make(chan struct{})}
	for range senderCount {
		l.senders.Go(func() { l.sendUntilStopped(url) })
	}
	return l
}

func (l *Load) sendUntilStopped(url string) {
	client := &http.Client{Transport: &http.Transport{}, Timeout: requestTimeout}
	defer client.CloseIdleConnections()
	ticks := time.Tick(requestInterval)
	for {
		select {
		case <-l.stop:
			return
		case <-ticks:
		}
		request := Request{Start: time.Now(), Answer: Call(context.Background(), client, url), End: time.Now()} // in this order
		l.mu.Lock()
		l.requests = append(l.requests, request)
		l.mu.Unlock()
	}
}

// Since returns the finished requests that have started after the given time.
func (l *Load) Since(start time.Time) []Request {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(l.requests), func(r Request) bool { return r.Start.Before(start) })
}

// Stop waits for the requests in flight and returns all requests. Call it once.
func (l *Load) Stop() []Request {
	close(l.stop)
	l.senders.Wait()
	return l.Since(time.Time{})
}

// A service with the setting SettingFromNacos reads the Document, in the default group.
const (
	SettingFromNacos = "from-nacos"
	Document         = "shop.txt"
)
