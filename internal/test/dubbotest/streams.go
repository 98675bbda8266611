package dubbotest

import (
	"context"
	"errors"
	"io"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol/triple/triple_protocol"

	"google.golang.org/protobuf/types/known/wrapperspb"
)

// streamMethods returns the additional methods of interfaces with prefix s. Each message is a plan
// and is answered like a call of Method, always with the context of the stream.
func streamMethods() []common.MethodInfo {
	return []common.MethodInfo{
		{
			Name: "Up", Type: constant.CallClientStream,
			StreamInitFunc: func(s any) any { return s },
			MethodFunc: func(ctx context.Context, args []any, impl any) (any, error) {
				reply, err := impl.(*Echo).serveClientStream(ctx, args[0].(*triple_protocol.ClientStream))
				if err != nil {
					return nil, err
				}
				return triple_protocol.NewResponse(reply), nil
			},
		},
		{
			Name: "Down", Type: constant.CallServerStream,
			ReqInitFunc:    func() any { return new(wrapperspb.StringValue) },
			StreamInitFunc: func(s any) any { return s },
			MethodFunc: func(ctx context.Context, args []any, impl any) (any, error) {
				return nil, impl.(*Echo).serveServerStream(ctx, args[0].(*wrapperspb.StringValue), args[1].(*triple_protocol.ServerStream))
			},
		},
		{
			Name: "Talk", Type: constant.CallBidiStream,
			StreamInitFunc: func(s any) any { return s },
			MethodFunc: func(ctx context.Context, args []any, impl any) (any, error) {
				return nil, impl.(*Echo).serveBidiStream(ctx, args[0].(*triple_protocol.BidiStream))
			},
		},
	}
}

func (e *Echo) serveClientStream(ctx context.Context, s *triple_protocol.ClientStream) (*wrapperspb.StringValue, error) {
	var all []string
	for plan := new(wrapperspb.StringValue); s.Receive(plan); plan = new(wrapperspb.StringValue) {
		reply, err := e.Who(ctx, plan)
		if err != nil {
			return nil, err
		}
		all = append(all, reply.GetValue())
	}
	if err := s.Err(); err != nil {
		return nil, err
	}
	return wrapperspb.String(joinDistinctReplies(all)), nil
}

func (e *Echo) serveServerStream(ctx context.Context, plan *wrapperspb.StringValue, s *triple_protocol.ServerStream) error {
	for range messagesPerStream {
		reply, err := e.Who(ctx, plan)
		if err != nil {
			return err
		}
		if err := s.Send(reply); err != nil {
			return err
		}
	}
	return nil
}

func (e *Echo) serveBidiStream(ctx context.Context, s *triple_protocol.BidiStream) error {
	for {
		plan := new(wrapperspb.StringValue)
		if err := s.Receive(plan); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		reply, err := e.Who(ctx, plan)
		if err != nil {
			return err
		}
		if err := s.Send(reply); err != nil {
			return err
		}
	}
}

// openStreams opens c.N streams, keeps them open, and returns the answers to their first messages.
func (n *node) openStreams(c command, a *answer) {
	a.Replies, a.Errors = map[string]int{}, map[string]int{}
	s, err := n.stub(c.Iface)
	for range c.Count {
		var t bidiStream
		if err == nil {
			t, err = openBidiStream(context.Background(), s)
		}
		if err != nil {
			a.count("", err)
			continue
		}
		n.mu.Lock()
		n.bidiStreams = append(n.bidiStreams, t)
		n.mu.Unlock()
		a.count(t.exchange(c.Arg))
	}
}

// sendOrCloseStreams sends a message on all open streams, or closes them.
func (n *node) sendOrCloseStreams(c command, a *answer) {
	a.Replies, a.Errors = map[string]int{}, map[string]int{}
	n.mu.Lock()
	talks := n.bidiStreams
	if c.Op == "hang" {
		n.bidiStreams = nil
	}
	n.mu.Unlock()
	for _, t := range talks {
		if c.Op == "hang" {
			a.count("ended", t.close())
			continue
		}
		a.count(t.exchange(c.Arg))
	}
}

// OpenStreams opens streams that stay open, each in a separate request. It sends the plan on each of them
// and returns the answers.
func (n *Node) OpenStreams(iface, plan string, streams int) Result {
	n.t.Helper()
	a := n.runCommand(command{Op: "open", Iface: iface, Arg: plan, Count: streams})
	return Result{a.Replies, a.Errors}
}

// SendOnStreams sends a plan on all open streams and returns the answers.
func (n *Node) SendOnStreams(plan string) Result {
	n.t.Helper()
	a := n.runCommand(command{Op: "say", Arg: plan})
	return Result{a.Replies, a.Errors}
}

// CloseStreams closes all open streams.
func (n *Node) CloseStreams() Result {
	n.t.Helper()
	a := n.runCommand(command{Op: "hang"})
	return Result{a.Replies, a.Errors}
}
