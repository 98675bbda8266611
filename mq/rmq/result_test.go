package rmq_test

import (
	"context"
	"errors"
	"testing"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
)

// An error of a handler or an interceptor with the zero result confirms the message. It is logged
// and counts as a failure.
func TestErrorWithConsumeSuccessIsNotRetried(t *testing.T) {
	forEachMemberKind(t, testErrorWithConsumeSuccessIsNotRetried)
}

func testErrorWithConsumeSuccessIsNotRetried(t *testing.T, k memberKind) {
	s, log := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1), rocketmq.WithGroup("stock")), &logBuffer{}
	intercept := consumer.WithInterceptor(func(ctx context.Context, req, reply any, next primitive.Invoker) error {
		if string(req.([]*primitive.MessageExt)[0].Body) == "intercepted" {
			return errors.New("the interceptor failed")
		}
		return next(ctx, req, reply)
	})
	c := rmq.Config{Group: "stock", NameServers: []string{s.NameServerAddr()}, Options: []consumer.Option{intercept}}
	m := join(t, k.newDriverWithConfig(t, rmq.New(newLoggingTracer(t, log)), c, func(context.Context, ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		return consumer.ConsumeSuccess, errors.New("the handler failed")
	}), "stock", ownsAllMessages)
	newSender(t, s).send(t, "", "intercepted", "handled")
	eventually.True(t, "both have failed", func() bool { return m.Stats() == mq.MemberStats{Owned: 2, Failed: 2} })
	leave(t, m)
	for _, want := range []string{"the interceptor failed", "the handler failed"} {
		if got := log.count(want); got != 1 {
			t.Errorf("got %d lines with %q, want 1", got, want)
		}
	}
	if got := sumOffsets(s.Offsets("stock"), "orders"); got != 2 {
		t.Errorf("got offset %d, want 2", got)
	}
}
