package rmq

import (
	"errors"
	"os"
	_ "unsafe" // for go:linkname

	clienterrors "github.com/apache/rocketmq-client-go/v2/errors"
	"github.com/apache/rocketmq-client-go/v2/rlog"
)

// clientLogger is the logger of rocketmq-client-go. The client has no function that returns it. It
// is nil if a version of the client uses another name.
//
//go:linkname clientLogger github.com/apache/rocketmq-client-go/v2/rlog.rLog
var clientLogger rlog.Logger

// The client reads its logger without a lock, so it cannot be replaced once a producer runs.
func init() { //nolint:gochecknoinits // see above
	if clientLogger != nil {
		rlog.SetLogger(quietLogger{clientLogger})
	}
}

// quietLogger lowers the client's warnings about normal operation to the level debug. The level and
// the output remain those of the wrapped logger.
type quietLogger struct{ rlog.Logger }

// Warning implements rlog.Logger.
func (l quietLogger) Warning(msg string, fields map[string]any) { l.log(l.Logger.Warning, msg, fields) }

// Error implements rlog.Logger.
func (l quietLogger) Error(msg string, fields map[string]any) { l.log(l.Logger.Error, msg, fields) }

func (l quietLogger) log(write func(string, map[string]any), msg string, fields map[string]any) {
	if err, _ := fields[rlog.LogKeyUnderlayError].(error); isRoutine(msg, err) {
		write = l.Debug
	}
	write(msg, fields)
}

// isRoutine reports whether a healthy client logs this line.
func isRoutine(msg string, err error) bool {
	switch msg {
	case "conn error, close connection": // the connection was idle for two minutes
		return errors.Is(err, os.ErrDeadlineExceeded)
	case "query topic route from server error": // the first message creates the topic, or its send fails
		return errors.Is(err, clienterrors.ErrTopicNotExist)
	case "queryTopicRouteInfoFromServer return nil", // repeats the line above
		"processQueue is dropped without process consume result.", // a queue moved to another member
		"the cached message count exceeds the threshold, so do flow control":
		return true
	}
	return false
}
