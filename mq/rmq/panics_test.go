package rmq_test

import (
	"testing"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/mq/rmq"
)

func TestDriverHandlesPanicsOfTheClient(t *testing.T) {
	defer func(h func(any)) { primitive.PanicHandler = h }(primitive.PanicHandler)
	own := 0
	for _, handler := range []func(any){nil, func(any) { own++ }} {
		primitive.PanicHandler = handler
		d, err := rmq.New(newTracer(t, "mail")).Driver(configWithOptions())
		if err != nil {
			t.Fatal(err)
		}
		primitive.WithRecover(func() { panic("no answer") }) // ends the test without a handler
		if err := d.Close(); err != nil {
			t.Fatal(err)
		}
	}
	if own != 1 {
		t.Errorf("the program's handler was called %d times, want 1", own)
	}
}
