package rmqwire

import (
	"encoding/json"
	"fmt"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

// newAnswer returns an empty answer with the given code.
func newAnswer(code int) *remoting.Command {
	return &remoting.Command{
		Code: code, Language: remoting.Language, Version: remoting.BrokerVersion531, Flag: remoting.FlagResponse, Fields: map[string]string{},
	}
}

// errorAnswer returns an answer with an error code and a text.
func errorAnswer(code int, format string, args ...any) *remoting.Command {
	a := newAnswer(code)
	a.Remark = fmt.Sprintf(format, args...)
	return a
}

// jsonAnswer returns a successful answer with a JSON body.
func jsonAnswer(body any) *remoting.Command {
	raw, err := json.Marshal(body)
	if err != nil {
		return errorAnswer(remoting.CodeSystemError, "failed to encode the response: %v", err)
	}
	a := newAnswer(remoting.CodeSuccess)
	a.Body = raw
	return a
}
