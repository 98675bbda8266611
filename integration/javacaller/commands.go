package javacaller

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
)

// Count is the number of occurrences, with the time of the first and the last one. The times come
// from the clock of this machine, which the Java process also uses.
type Count struct {
	N           int
	First, Last time.Time
}

// Tally contains the results of calls: replies and errors by their text.
type Tally struct {
	Replies map[string]Count
	Errors  map[string]Count
}

// Total returns the number of calls.
func (t Tally) Total() int {
	n := t.Failed()
	for _, c := range t.Replies {
		n += c.N
	}
	return n
}

// Failed returns the number of calls without a reply.
func (t Tally) Failed() int {
	n := 0
	for _, c := range t.Errors {
		n += c.N
	}
	return n
}

// GivenUp returns the number of failed calls that Dubbo did not send, because it removed the
// instance between the selection and the call. A provider cannot prevent this.
func (t Tally) GivenUp() (n int) {
	for text, c := range t.Errors {
		if strings.Contains(text, "This invoker has been destroyed") {
			n += c.N
		}
	}
	return n
}

// String returns the tally as text for test messages.
func (t Tally) String() string {
	parts := make([]string, 0, len(t.Replies)+len(t.Errors))
	for text, c := range t.Replies {
		parts = append(parts, fmt.Sprintf("%q ×%d", text, c.N))
	}
	for text, c := range t.Errors {
		parts = append(parts, fmt.Sprintf("error %q ×%d", text, c.N))
	}
	return strings.Join(parts, ", ")
}

// Call makes n calls of the first method one after another, with a pause after each, and returns
// their results. Failed calls are counted and do not cause an error.
func (c *Caller) Call(n int, gap time.Duration) (Tally, error) {
	return c.CallBy(c.defaultBalancer(), n, gap)
}

// CallBy is like Call, with the given load balancer.
func (c *Caller) CallBy(balancer string, n int, gap time.Duration) (Tally, error) {
	if err := c.requireInterface(); err != nil {
		return Tally{}, err
	}
	limit := time.Duration(n)*(gap+c.cfg.Timeout*time.Duration(c.cfg.Retries+1)) + commandTimeout
	return c.runCommand(limit, "call %s %d %d %s", c.cfg.Methods[0], n, gap.Milliseconds(), balancer)
}

// defaultBalancer returns the first load balancer.
func (c *Caller) defaultBalancer() string {
	first, _, _ := strings.Cut(c.cfg.LoadBalance, ",")
	return first
}

// Load starts calls of the first method in the background until StopLoad. The given number of
// threads send calls, with a pause after each.
func (c *Caller) Load(threads int, gap time.Duration) error {
	if err := c.requireInterface(); err != nil {
		return err
	}
	_, err := c.runCommand(commandTimeout, "load %s %d %d %s", c.cfg.Methods[0], gap.Milliseconds(), threads, c.defaultBalancer())
	return err
}

// LoadStats returns the results of the load so far.
func (c *Caller) LoadStats() (Tally, error) { return c.runCommand(commandTimeout, "stats") }

// StopLoad ends the load, waits for its last calls, and returns the results.
func (c *Caller) StopLoad() (Tally, error) {
	return c.runCommand(commandTimeout+c.cfg.Timeout*time.Duration(c.cfg.Retries+1), "stop")
}

// Watch subscribes to a Nacos service with the plain Java Nacos client. Pushes returns the received
// lists.
func (c *Caller) Watch(service, group string) error {
	if strings.ContainsAny(service+group, " \n") {
		return fmt.Errorf("javacaller: service %q or group %q contains whitespace", service, group)
	}
	_, err := c.runCommand(commandTimeout, "watch %s %s", service, group)
	return err
}

// Pushes returns the lists that the Java client has received for a watched service, oldest first.
func (c *Caller) Pushes(service, group string) []Push {
	return c.pipes.pushesForService(service, group)
}

// commandTimeout is the time limit of a command, in addition to the time for its calls.
const commandTimeout = 30 * time.Second

func (c *Caller) requireInterface() error {
	if c.cfg.Interface == "" {
		return errors.New("javacaller: cannot make calls because Config.Interface is empty; only Watch is available")
	}
	return nil
}

func (c *Caller) runCommand(limit time.Duration, format string, args ...any) (Tally, error) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	a, err := c.pipes.sendCommand(ctx, c.process.Done(), fmt.Sprintf(format, args...))
	if err != nil {
		return Tally{}, fmt.Errorf("javacaller: %w\n%s", err, c.process.Tail(20))
	}
	return Tally{Replies: countsFromWire(a.Replies), Errors: countsFromWire(a.Errors)}, nil
}

func countsFromWire(wire map[string]wireCount) map[string]Count {
	out := make(map[string]Count, len(wire))
	for text, c := range wire {
		out[text] = Count{N: c.N, First: time.UnixMilli(c.FirstMs), Last: time.UnixMilli(c.LastMs)}
	}
	return out
}
