package dubbotest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"dubbo.apache.org/dubbo-go/v3/client"
	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/filter/generic"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"
	"dubbo.apache.org/dubbo-go/v3/protocol/triple/triple_protocol"
	"dubbo.apache.org/dubbo-go/v3/remoting"

	hessian "github.com/apache/dubbo-go-hessian2"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"

	"google.golang.org/protobuf/types/known/wrapperspb"
)

// The prefix of an interface selects the protocol and serialization with which it is provided.
const (
	dubboProtocolPrefix = "d." // dubbo protocol, hessian
	tripleHessianPrefix = "n." // triple without an IDL, hessian
	streamPrefix        = "s." // triple with additional streams; all others: triple with one method
)

// Kinds of calls, written after the interface: "x.order#oneway".
const (
	Generic      = "#generic" // by the names of the method and its types; for d. and n.
	Async        = "#async"   // the reply arrives in a callback; for d.
	OneWay       = "#oneway"  // without a reply; for d.
	Unknown      = "#unknown" // of a method that does not exist; for d. and n.
	ClientStream = "#up"      // a stream of requests; for s.
	ServerStream = "#down"    // a stream of replies; for s.
	BidiStream   = "#talk"    // streams in both directions; for s.
)

// messagesPerStream is the number of messages in a stream.
const messagesPerStream = 3

// HessianEcho is the service of the interfaces with prefix d. or n.
type HessianEcho struct{ echo *Echo }

// Reference returns the name by which dubbo-go distinguishes services of the same type.
func (s *HessianEcho) Reference() string { return s.echo.iface }

// Who serves one call.
func (s *HessianEcho) Who(ctx context.Context, plan string) (string, error) {
	reply, err := s.echo.Who(ctx, wrapperspb.String(plan))
	return reply.GetValue(), err
}

// callWithKind makes a call of one of the kinds above.
func (n *node) callWithKind(ctx context.Context, iface, form, arg string) (string, error) {
	switch "#" + form {
	case Generic:
		return n.callGeneric(ctx, iface, arg)
	case Async:
		return n.callAsync(ctx, iface, arg)
	case OneWay:
		return "oneway", n.callOneWay(ctx, iface, arg)
	}
	s, err := n.stub(iface)
	if err != nil {
		return "", err
	}
	switch "#" + form {
	case Unknown:
		return "", s.CallUnary(ctx, []any{arg}, new(string), "Unknown")
	case ClientStream:
		return callClientStream(ctx, s, arg)
	case ServerStream:
		return callServerStream(ctx, s, arg)
	case BidiStream:
		t, err := openBidiStream(ctx, s)
		if err != nil {
			return "", err
		}
		var all []string
		for range messagesPerStream {
			reply, err := t.exchange(arg)
			if err != nil {
				return "", err
			}
			all = append(all, reply)
		}
		return joinDistinctReplies(all), t.close()
	}
	return "", fmt.Errorf("unknown form %q", form)
}

// joinDistinctReplies joins the replies of a stream. Equal consecutive replies appear once.
func joinDistinctReplies(replies []string) string {
	return strings.Join(slices.Compact(replies), " then ")
}

// callHessian calls an interface that has plain strings as argument and reply.
func (n *node) callHessian(ctx context.Context, iface, arg string) (string, error) {
	s, err := n.stub(iface)
	if err != nil {
		return "", err
	}
	var reply string
	if err := s.CallUnary(ctx, []any{arg}, &reply, Method); err != nil {
		return "", err
	}
	return reply, nil
}

// protocolOptions returns the reference options for the prefix of an interface.
func protocolOptions(iface string) []client.ReferenceOption {
	switch {
	case strings.HasPrefix(iface, dubboProtocolPrefix):
		return []client.ReferenceOption{client.WithProtocolDubbo(), client.WithSerialization(constant.Hessian2Serialization)}
	case strings.HasPrefix(iface, tripleHessianPrefix):
		return []client.ReferenceOption{client.WithSerialization(constant.Hessian2Serialization)}
	}
	return nil
}

// usesHessian reports whether the argument and reply of an interface are plain strings.
func usesHessian(iface string) bool {
	return strings.HasPrefix(iface, dubboProtocolPrefix) || strings.HasPrefix(iface, tripleHessianPrefix)
}

func (n *node) callGeneric(ctx context.Context, iface, arg string) (string, error) {
	g, err := n.genericStub(iface)
	if err != nil {
		return "", err
	}
	reply, err := g.Invoke(ctx, Method, []string{"java.lang.String"}, []hessian.Object{arg})
	if err != nil {
		return "", err
	}
	return fmt.Sprint(reply), nil
}

func (n *node) genericStub(iface string) (*generic.GenericService, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if g := n.genericStubs[iface]; g != nil {
		return g, nil
	}
	c, err := n.newClient()
	if err != nil {
		return nil, err
	}
	g, err := c.NewGenericService(iface, append(n.refOptions(iface), protocolOptions(iface)...)...)
	if err == nil {
		n.genericStubs[iface] = g
	}
	return g, err
}

// asyncStub is a reference that receives its replies in CallBack. The callback does not identify
// the call, so the stub makes one call at a time.
type asyncStub struct {
	Who func(ctx context.Context, plan string) (*string, error)

	iface   string
	mu      sync.Mutex
	replies chan remoting.AsyncCallbackResponse
}

// Reference returns the name of the interface.
func (s *asyncStub) Reference() string { return s.iface }

// CallBack receives a reply.
func (s *asyncStub) CallBack(r common.CallbackResponse) {
	if got, ok := r.(remoting.AsyncCallbackResponse); ok {
		s.replies <- got
	}
}

func (n *node) asyncStub(iface string) (*asyncStub, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if s := n.asyncStubs[iface]; s != nil {
		return s, nil
	}
	c, err := n.newClient()
	if err != nil {
		return nil, err
	}
	s := &asyncStub{iface: iface, replies: make(chan remoting.AsyncCallbackResponse, 1)}
	opts := append(append(n.refOptions(iface), protocolOptions(iface)...), client.WithAsync())
	if _, err = c.DialWithService(iface, s, opts...); err == nil {
		n.asyncStubs[iface] = s
	}
	return s, err
}

func (n *node) callAsync(ctx context.Context, iface, arg string) (string, error) {
	s, err := n.asyncStub(iface)
	if err != nil {
		return "", err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, err := s.Who(withAttachment(ctx, constant.AsyncKey, "true"), arg); err != nil {
		return "", err
	}
	select {
	case r := <-s.replies:
		if r.Cause != nil {
			return "", r.Cause
		}
		return extractAsyncReply(r)
	case <-time.After(eventually.Limit):
		return "", errors.New("no reply to an asynchronous call")
	}
}

// extractAsyncReply extracts an asynchronous reply from the argument of dubbo-go's callback.
func extractAsyncReply(r remoting.AsyncCallbackResponse) (string, error) {
	response, ok := r.Reply.(*remoting.Response)
	if !ok {
		return "", fmt.Errorf("the callback got the unexpected type %T", r.Reply)
	}
	if response.Error != nil {
		return "", response.Error
	}
	res, ok := response.Result.(*result.RPCResult)
	if !ok {
		return "", fmt.Errorf("the response has the unexpected type %T", response.Result)
	}
	if text, ok := res.Rest.(*string); ok {
		return *text, res.Err
	}
	return fmt.Sprint(res.Rest), res.Err
}

func (n *node) callOneWay(ctx context.Context, iface, arg string) error {
	s, err := n.stub(iface)
	if err != nil {
		return err
	}
	var none string
	return s.CallUnary(withAttachment(ctx, constant.AsyncKey, "true"), []any{arg}, &none, Method)
}

// withAttachment adds an attachment to the ones that the context already contains.
func withAttachment(ctx context.Context, key, value string) context.Context {
	all := map[string]any{}
	switch had := ctx.Value(constant.AttachmentKey).(type) {
	case map[string]any:
		maps.Copy(all, had)
	case map[string]string:
		for k, v := range had {
			all[k] = v
		}
	}
	all[key] = value
	return context.WithValue(ctx, constant.AttachmentKey, all)
}

func callClientStream(ctx context.Context, s *client.Connection, arg string) (string, error) {
	raw, err := s.CallClientStream(ctx, "Up")
	if err != nil {
		return "", err
	}
	stream := raw.(*triple_protocol.ClientStreamForClient)
	for range messagesPerStream {
		if err := stream.Send(wrapperspb.String(arg)); err != nil {
			break // CloseAndReceive returns the reason
		}
	}
	reply := new(wrapperspb.StringValue)
	if err := stream.CloseAndReceive(triple_protocol.NewResponse(reply)); err != nil {
		return "", err
	}
	return reply.GetValue(), nil
}

func callServerStream(ctx context.Context, s *client.Connection, arg string) (string, error) {
	raw, err := s.CallServerStream(ctx, wrapperspb.String(arg), "Down")
	if err != nil {
		return "", err
	}
	stream := raw.(*triple_protocol.ServerStreamForClient)
	defer stream.Close()
	var all []string
	for reply := new(wrapperspb.StringValue); stream.Receive(reply); reply = new(wrapperspb.StringValue) {
		all = append(all, reply.GetValue())
	}
	if err := stream.Err(); err != nil {
		return "", err
	}
	if len(all) != messagesPerStream {
		return "", fmt.Errorf("%d replies, want %d", len(all), messagesPerStream)
	}
	return joinDistinctReplies(all), nil
}

// bidiStream is a stream in both directions.
type bidiStream struct {
	*triple_protocol.BidiStreamForClient
}

func openBidiStream(ctx context.Context, s *client.Connection) (bidiStream, error) {
	raw, err := s.CallBidiStream(ctx, "Talk")
	if err != nil {
		return bidiStream{}, err
	}
	return bidiStream{raw.(*triple_protocol.BidiStreamForClient)}, nil
}

func (t bidiStream) exchange(plan string) (string, error) {
	if err := t.Send(wrapperspb.String(plan)); err != nil && !errors.Is(err, io.EOF) {
		return "", err
	}
	reply := new(wrapperspb.StringValue)
	if err := t.Receive(reply); err != nil {
		return "", err
	}
	return reply.GetValue(), nil
}

// close closes the stream and waits until the server has closed it, too.
func (t bidiStream) close() error {
	if err := t.CloseRequest(); err != nil {
		return err
	}
	if err := t.Receive(new(wrapperspb.StringValue)); !errors.Is(err, io.EOF) {
		return fmt.Errorf("the stream does not end: %w", err)
	}
	return t.CloseResponse()
}
