package workaround_test

import (
	"slices"
	"testing"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	options "github.com/apache/rocketmq-client-go/v2/producer"

	builtin "github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/mq/rmq/internal/workaround"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// checkFuncListener is a listener that commits, and calls a function in each check.
type checkFuncListener func()

func (checkFuncListener) ExecuteLocalTransaction(*primitive.Message) primitive.LocalTransactionState {
	return primitive.CommitMessageState
}

func (c checkFuncListener) CheckLocalTransaction(*primitive.MessageExt) primitive.LocalTransactionState {
	c()
	return primitive.CommitMessageState
}

func TestDrainedColourDecidesNoTransactions(t *testing.T) {
	server := builtin.RunT(t, builtin.WithTopic("orders", 1))
	ch := &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "shop", Revision: 1, State: sdk.Active, Services: []string{"order"},
		Share: sdk.PerColor[int]{Green: 1}, Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
	}
	source, err := sdk.NewMemorySource(ch)
	if err != nil {
		t.Fatal(err)
	}
	client := sdktest.NewClient(t, sdk.Identity{Service: "order", Color: sdk.Blue}, source)
	var inCheck sdk.ChannelReport
	plain, err := rocketmq.NewTransactionProducer(checkFuncListener(func() { inCheck = client.State().Channels[0] }),
		options.WithNameServer([]string{server.NameServerAddr()}), options.WithGroupName("order-tx"), options.WithInstanceName(t.Name()))
	if err != nil {
		t.Fatal(err)
	}
	p := rmq.New(tracing.New(client)).TransactionProducer(plain)
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = p.Shutdown() }()
	listener := workaround.CurrentListener(plain).(primitive.TransactionListener)
	for _, stage := range []sdk.Stage{sdk.Registered, sdk.Out, sdk.Full} {
		ch.Revision, ch.Stage.Blue = ch.Revision+1, stage
		document, err := ch.Document()
		if err != nil {
			t.Fatal(err)
		}
		source.Put(sdk.ChannelDataID("shop"), document)
		client.WaitFor(t.Context(), "shop", ch.Revision)
		awaitGroup := func() {
			eventually.True(t, "only a working colour is in the producer group", func() bool {
				return workaround.HeartbeatsContainGroup(plain, "order-tx") == (stage == sdk.Full)
			})
		}
		awaitGroup()
		if _, err := p.SendMessageInTransaction(t.Context(), primitive.NewMessage("orders", []byte("x"))); err != nil {
			t.Errorf("%s: send: %v", stage, err)
		}
		awaitGroup()
		want := primitive.UnknowState
		if stage == sdk.Full {
			want = primitive.CommitMessageState
		}
		if got := listener.CheckLocalTransaction(&primitive.MessageExt{}); got != want {
			t.Errorf("%s: got state %d, want %d", stage, got, want)
		}
	}
	if inCheck.InFlight.Blue != 1 || !slices.Equal(inCheck.Tasks, []string{"transaction check order-tx"}) {
		t.Errorf("got %+v during the check, want it in flight with its name", inCheck)
	}
}
