package sdk

import (
	"log/slog"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
)

// Link is the state of the connection to the source or to the reporter.
type Link struct {
	Location string    // result of its method Location() string, if it has one; else ""
	Err      error     // error of the last request; nil if it succeeded or there was none
	Since    time.Time // start of the outage; zero while Err is nil
}

// Links holds the state of the client's connections.
type Links struct {
	Source, Reporter Link
	// Empty reports that the source has answered but has no index: nothing was ever published
	// there, or control publishes to another place.
	Empty bool
}

// Links returns the state of the connections to the source and to the reporter.
func (c *Client) Links() Links {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.connectionStates
}

// locationOf returns the location of v, or "" if it has none.
func locationOf(v any) string {
	if l, ok := v.(interface{ Location() string }); ok {
		return l.Location()
	}
	return ""
}

// maxErrorsPerOutage is the maximum number of errors that are logged in one outage.
const maxErrorsPerOutage = 8

// outageLog logs the start and the end of an outage, and each distinct error only once. One
// goroutine owns it; Client.mu guards the link that it updates.
type outageLog struct {
	startMessage, endMessage string          // log messages
	loggedErrors             map[string]bool // error texts that were logged in this outage
}

// record records the result of a request; nil ends an outage.
func (o *outageLog) record(c *Client, link *Link, err error) {
	c.mu.Lock()
	before := *link
	link.Err = err
	switch {
	case err == nil:
		link.Since = time.Time{}
	case before.Err == nil:
		link.Since = time.Now()
	}
	c.mu.Unlock()
	if err == nil {
		if o.loggedErrors != nil {
			c.cfg.logger.Info(o.endMessage, logAttrs(before.Location, slog.Duration("after", time.Since(before.Since)))...)
		}
		o.loggedErrors = nil
		return
	}
	text := err.Error()
	if o.loggedErrors[text] || len(o.loggedErrors) >= maxErrorsPerOutage {
		return
	}
	if o.loggedErrors == nil {
		o.loggedErrors = map[string]bool{}
	}
	o.loggedErrors[text] = true
	c.cfg.logger.Warn(o.startMessage, logAttrs(before.Location, slog.String("error", text))...)
}

// logAttrs returns the log attributes: the location, if there is one, and then a.
func logAttrs(location string, a slog.Attr) []any {
	if location == "" {
		return []any{a}
	}
	return []any{slog.String("location", location), a}
}

// recordSourceResult records the result of the last read of the source.
func (c *Client) recordSourceResult(err error) {
	c.sourceOutage.record(c, &c.connectionStates.Source, err)
	empty := c.state.isIndexRead && c.state.index.text == "" && c.state.index.problem == nil
	c.mu.Lock()
	was := c.connectionStates.Empty
	c.connectionStates.Empty = empty
	location := c.connectionStates.Source.Location
	c.mu.Unlock()
	if empty && !was {
		c.cfg.logger.Warn("bluegreen: the rule source has no index document, so no channel is active",
			logAttrs(location, slog.String("document", catalog.Index))...)
	}
}
