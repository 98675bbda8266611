package remoting

import (
	"errors"
	"fmt"
	"testing"
)

func TestIsNoMembersError(t *testing.T) {
	const (
		words = "no consumer for this group, stock"
		null  = `Cannot invoke "org.apache.rocketmq.broker.client.ConsumerGroupInfo.getAllClientId()" because "consumerGroupInfo" is null`
	)
	for _, tt := range []struct {
		err           error
		broker, proxy bool
	}{
		{&AnswerError{Code: CodeSystemError, Remark: words}, true, false},
		{&AnswerError{Code: CodeSystemError, Remark: null}, false, true},
		{&AnswerError{Code: CodeSystemError}, false, true},
		{&AnswerError{Code: CodeSystemError, Remark: "busy"}, false, false},
		{&AnswerError{Code: CodeNotSupported, Remark: words}, false, false},
		{errors.New(words), false, false},
		{nil, false, false},
	} {
		err := tt.err
		if err != nil {
			err = fmt.Errorf("asked: %w", err)
		}
		for proxy, want := range map[bool]bool{false: tt.broker, true: tt.proxy} {
			if got := isNoMembersError(err, proxy); got != want {
				t.Errorf("%v, of a proxy: %t: got %t, want %t", err, proxy, got, want)
			}
		}
	}
}
