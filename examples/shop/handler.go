package main

import (
	"context"
	"fmt"
	"log/slog"
	"os"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/bluegreen-go/bluegreen/examples/shop/internal/tally"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ShopService is the business logic of every service. It calls the services below it in parallel,
// and answers with its own identity and their answers. For blue-green releases it only passes its
// context on. dubbo-go requires an exported type.
type ShopService struct {
	name        string
	color       sdk.Color
	version     string
	callees     map[string]*stub
	orderSender *orderSender // only in the service order; nil if the service sends no messages
	reporter    *reporter
	log         *slog.Logger // counts errors for the health gate
}

// Call implements handler.
func (s *ShopService) Call(ctx context.Context, operation *wrapperspb.StringValue) (*wrapperspb.StringValue, error) {
	s.reporter.recordCall()
	me := &tally.CallNode{Service: s.name, Color: s.color, Version: s.version, PID: os.Getpid()}
	if s.name == "order" {
		if me.Total = orderTotal(s.version); me.Total != correctPrice {
			s.log.ErrorContext(ctx, "the total differs from the price list", "total", me.Total, "want", correctPrice)
		}
	}
	answers, err := callAll(ctx, s.callees, callGraph[call{s.name, operation.GetValue()}])
	if err != nil {
		return nil, err
	}
	if operation.GetValue() == operationPurchase {
		if err := s.orderSender.send(ctx); err != nil {
			return nil, err
		}
	}
	me.Calls = answers
	text, err := me.Encode()
	if err != nil {
		return nil, err
	}
	return wrapperspb.String(text), nil
}

// callAll makes the calls at the same time. It returns the answers in the order of the calls, or
// the first error.
func callAll(ctx context.Context, stubs map[string]*stub, todo []call) ([]*tally.CallNode, error) {
	answers := make([]*tally.CallNode, len(todo))
	errs := make(chan error, len(todo))
	for i, c := range todo {
		go func() {
			text, err := stubs[c.service].Call(ctx, c.operation)
			if err == nil {
				answers[i], err = tally.Decode(text)
			}
			if err != nil {
				err = fmt.Errorf("%s.%s: %w", c.service, c.operation, err)
			}
			errs <- err
		}()
	}
	var first error
	for range todo {
		if err := <-errs; err != nil && first == nil {
			first = err
		}
	}
	return answers, first
}
