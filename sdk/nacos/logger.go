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

// libraryLogger forwards warnings and errors of nacos-sdk-go to slog and drops the other messages: at
// level info, nacos-sdk-go logs every registration in full. Its warnings become level debug, its
// errors become warnings, except those about an unreachable server: the SDK logs the start and the end
// of an outage itself. A repeated message is logged at most once a minute.
type libraryLogger struct {
	logger  *slog.Logger
	secrets []string

	mu           sync.Mutex
	lastLoggedAt map[string]time.Time
}

const (
	minLogRepeatInterval  = time.Minute
	maxRememberedMessages = 256 // number of messages that are remembered
)

func newLibraryLogger(c Config) *libraryLogger {
	w := &libraryLogger{logger: c.Logger, lastLoggedAt: map[string]time.Time{}}
	for _, s := range []string{c.Password, c.SecretKey, c.securityToken()} {
		if s != "" {
			w.secrets = append(w.secrets, s)
		}
	}
	return w
}

func (*libraryLogger) Debug(...any)          {}
func (*libraryLogger) Debugf(string, ...any) {}
func (*libraryLogger) Info(...any)           {}
func (*libraryLogger) Infof(string, ...any)  {}
func (*libraryLogger) Close() error          { return nil }

func (w *libraryLogger) Warn(args ...any)  { w.log(slog.LevelDebug, fmt.Sprint(args...)) }
func (w *libraryLogger) Error(args ...any) { w.log(slog.LevelWarn, fmt.Sprint(args...)) }

func (w *libraryLogger) Warnf(format string, args ...any) {
	w.log(slog.LevelDebug, fmt.Sprintf(format, args...))
}

func (w *libraryLogger) Errorf(format string, args ...any) {
	w.log(slog.LevelWarn, fmt.Sprintf(format, args...))
}

// harmlessErrorPattern matches errors of a healthy process.
var harmlessErrorPattern = regexp.MustCompile(strings.Join([]string{
	`isRunning:false`,                     // the connection of a closed client ends
	`ConfigQueryRequest is limited`,       // the read is repeated
	`api</v1/cs/configs>.*error:<\[410\]`, // the search is repeated with the API of Nacos 3
	`make dir failed.*file exists`,        // two goroutines create the same directory
	`err:listen udp|start udp server`,     // a random port is taken; only Nacos 1 pushes by UDP
}, "|"))

// outageErrorPattern matches the errors that nacos-sdk-go logs for each attempt during an outage.
var outageErrorPattern = regexp.MustCompile(strings.Join([]string{
	`^Send request fail`, // the caller gets the error if all attempts fail
	`client not connected|request stream error|received error event|sendHealthCheck failed`,
	`code = (Unavailable|DeadlineExceeded)|connection refused|connection reset|no route to host|i/o timeout|Client\.Timeout|: EOF|closed idle connection`,
}, "|"))

// requestDetailsPattern matches the body of a request, and the stack trace after an error.
var requestDetailsPattern = regexp.MustCompile(`body=\{.*\}, retryTimes=\d+, |(?s)\n[^\n]*\n\t.*`)

func (w *libraryLogger) log(level slog.Level, text string) {
	text = w.redactSecrets(requestDetailsPattern.ReplaceAllString(text, ""))
	if harmlessErrorPattern.MatchString(text) || outageErrorPattern.MatchString(text) {
		level = slog.LevelDebug
	}
	if w.shouldLog(varyingPartsPattern.ReplaceAllString(text, "")) {
		w.logger.Log(context.Background(), level, "nacos: "+text)
	}
}

// accessTokenPattern matches the access token that nacos-sdk-go logs after a login with the parameters of a
// request.
var accessTokenPattern = regexp.MustCompile(`(accessToken"?[:=]"?)[^"&\s,}]+`)

// varyingPartsPattern matches the parts that differ between repetitions of the same message.
var varyingPartsPattern = regexp.MustCompile(`0x[0-9a-f]+|"timestamp":"[^"]*"|:\d+->|connectionId \S+`)

// redactSecrets removes the secrets from the text.
func (w *libraryLogger) redactSecrets(text string) string {
	for _, s := range w.secrets {
		text = strings.ReplaceAll(text, s, redactedText)
	}
	return accessTokenPattern.ReplaceAllString(text, "${1}"+redactedText)
}

// shouldLog reports whether the text was not logged in the last minute.
func (w *libraryLogger) shouldLog(text string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	at, known := w.lastLoggedAt[text]
	if known && now.Sub(at) < minLogRepeatInterval {
		return false
	}
	if !known && len(w.lastLoggedAt) >= maxRememberedMessages {
		clear(w.lastLoggedAt)
	}
	w.lastLoggedAt[text] = now
	return true
}
