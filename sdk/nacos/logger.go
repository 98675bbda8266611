package nacos

import (
	"context"
	"fmt"
	"log/slog"
	"regexp"
	"strings"
	"sync"
	"time"
)

// warnings forwards warnings and errors of nacos-sdk-go to slog and drops the other messages: at
// level info, nacos-sdk-go logs every registration in full. Its warnings become level debug, its
// errors become warnings, except those about an unreachable server: the SDK logs the start and the end
// of an outage itself. A repeated message is logged at most once a minute.
type warnings struct {
	to      *slog.Logger
	secrets []string

	mu   sync.Mutex
	last map[string]time.Time
}

const (
	repeatAfter = time.Minute
	maxRepeats  = 256 // number of messages that are remembered
)

func newWarnings(c Config) *warnings {
	w := &warnings{to: c.Logger, last: map[string]time.Time{}}
	for _, s := range []string{c.Password, c.SecretKey, c.securityToken()} {
		if s != "" {
			w.secrets = append(w.secrets, s)
		}
	}
	return w
}

func (*warnings) Debug(...any)          {}
func (*warnings) Debugf(string, ...any) {}
func (*warnings) Info(...any)           {}
func (*warnings) Infof(string, ...any)  {}
func (*warnings) Close() error          { return nil }

func (w *warnings) Warn(args ...any)  { w.log(slog.LevelDebug, fmt.Sprint(args...)) }
func (w *warnings) Error(args ...any) { w.log(slog.LevelWarn, fmt.Sprint(args...)) }

func (w *warnings) Warnf(format string, args ...any) {
	w.log(slog.LevelDebug, fmt.Sprintf(format, args...))
}

func (w *warnings) Errorf(format string, args ...any) {
	w.log(slog.LevelWarn, fmt.Sprintf(format, args...))
}

// harmless matches errors of a healthy process.
var harmless = regexp.MustCompile(strings.Join([]string{
	`isRunning:false`,                     // the connection of a closed client ends
	`ConfigQueryRequest is limited`,       // the read is repeated
	`api</v1/cs/configs>.*error:<\[410\]`, // the search is repeated with the API of Nacos 3
	`make dir failed.*file exists`,        // two goroutines create the same directory
	`err:listen udp|start udp server`,     // a random port is taken; only Nacos 1 pushes by UDP
}, "|"))

// unreachable matches the errors that nacos-sdk-go logs for each attempt during an outage.
var unreachable = regexp.MustCompile(strings.Join([]string{
	`^Send request fail`, // the caller gets the error if all attempts fail
	`client not connected|request stream error|received error event|sendHealthCheck failed`,
	`code = (Unavailable|DeadlineExceeded)|connection refused|connection reset|no route to host|i/o timeout|Client\.Timeout|: EOF|closed idle connection`,
}, "|"))

// details matches the body of a request, and the stack trace after an error.
var details = regexp.MustCompile(`body=\{.*\}, retryTimes=\d+, |(?s)\n[^\n]*\n\t.*`)

func (w *warnings) log(level slog.Level, text string) {
	text = w.clean(details.ReplaceAllString(text, ""))
	if harmless.MatchString(text) || unreachable.MatchString(text) {
		level = slog.LevelDebug
	}
	if w.fresh(varying.ReplaceAllString(text, "")) {
		w.to.Log(context.Background(), level, "nacos: "+text)
	}
}

// tokens matches the access token that nacos-sdk-go logs after a login with the parameters of a
// request.
var tokens = regexp.MustCompile(`(accessToken"?[:=]"?)[^"&\s,}]+`)

// varying matches the parts that differ between repetitions of the same message.
var varying = regexp.MustCompile(`0x[0-9a-f]+|"timestamp":"[^"]*"|:\d+->|connectionId \S+`)

// clean removes the secrets from the text.
func (w *warnings) clean(text string) string {
	for _, s := range w.secrets {
		text = strings.ReplaceAll(text, s, hidden)
	}
	return tokens.ReplaceAllString(text, "${1}"+hidden)
}

// fresh reports whether the text was not logged in the last minute.
func (w *warnings) fresh(text string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	at, known := w.last[text]
	if known && now.Sub(at) < repeatAfter {
		return false
	}
	if !known && len(w.last) >= maxRepeats {
		clear(w.last)
	}
	w.last[text] = now
	return true
}
