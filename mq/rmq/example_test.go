package rmq_test

import (
	"context"
	"fmt"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// A message carries the decisions of its request. The receiver continues with them, corrected to
// the colour that is in service by then.
func Example() {
	source, _ := sdk.NewMemorySource(&sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "checkout", Revision: 20, State: sdk.Active, Services: []string{"stock"},
		Share: sdk.PerColor[int]{Green: 1}, Stage: sdk.PerColor[sdk.Stage]{Green: sdk.Full}, WhenEmpty: sdk.UseOther,
	})
	client, _ := sdk.NewClient(sdk.Identity{Service: "web"}, source, sdk.WithLastGoodFile(""))
	ctx := context.Background()
	defer func() { _ = client.Shutdown(ctx) }()
	_ = client.WaitLoaded(ctx)
	tracer := tracing.New(client)
	messages := rmq.New(tracer)

	request, _ := tracer.Receive(ctx, "#4711~checkout:g:19", true)
	msg := primitive.NewMessage("orders", []byte("order 1"))
	messages.Stamp(request, msg)
	fmt.Println("sent:", msg.GetProperty(tracing.Key))

	msg.WithProperty(tracing.Key, "#4711~checkout:b:12") // sent long ago; blue was drained since
	_, trail := messages.Receive(ctx, msg)
	fmt.Println("handled:", trail.Text())
	// Output:
	// sent: #4711~checkout:g:19
	// handled: #4711~checkout:g:20
}

// Wrap the producers of a process where you create them.
func ExampleMessages_Producer() {
	var (
		tracer  *tracing.Tracer    // of the process
		history func() *mq.History // the newest
	)
	messages := rmq.New(tracer, rmq.WithHistory(history))
	p, err := rocketmq.NewProducer()
	if err != nil {
		return
	}
	orders := messages.Producer(p)
	_, _ = orders.SendSync(context.Background(), primitive.NewMessage("orders", []byte("order 1")))
}

// A handler uses the context that Receive returns.
func ExampleMessages_Receive() {
	var (
		client   *sdk.Client
		messages *rmq.Messages
		handle   func(context.Context, *primitive.MessageExt) error
	)
	one := func(ctx context.Context, msg *primitive.MessageExt) error {
		ctx, trail := messages.Receive(ctx, &msg.Message)
		if trail.Open(client.Activity()) {
			defer trail.Close()
		}
		return handle(ctx, msg)
	}
	_ = func(ctx context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		for _, msg := range msgs {
			if err := one(ctx, msg); err != nil {
				return consumer.ConsumeRetryLater, err
			}
		}
		return consumer.ConsumeSuccess, nil
	}
}
