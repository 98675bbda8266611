package fleet

import (
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/message/reader"
)

// describeReportedReasons returns one message for the reasons that a process reports for not having
// converged. An unknown text has no code, and so stays English.
func describeReportedReasons(texts []string) message.Message {
	reasons := make([]message.Message, len(texts))
	for i, text := range texts {
		reasons[i] = reader.Blocker(text)
	}
	return message.JoinWithCommas(reasons...)
}
