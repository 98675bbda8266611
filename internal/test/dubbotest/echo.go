package dubbotest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"dubbo.apache.org/dubbo-go/v3/client"
	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol/triple/triple_protocol"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/bluegreen-go/bluegreen/internal/test/dial"
)

// Method is the only method of most interfaces. It takes and returns a text.
const Method = "Who"

// Echo answers with the identity of its node. The argument is a plan of the calls that it makes
// first, all at the same time: interfaces separated by ";", each with its own argument in
// parentheses. The answer is "app/color/port/version", followed by the answers of the callees in
// brackets. A node in a lane gives the lane instead of a colour. Words that begin with "@" are
// special steps; see special.step.
type Echo struct {
	node  *node
	iface string
}

// Reference returns the name by which dubbo-go distinguishes services of the same type.
func (e *Echo) Reference() string { return cmp.Or(e.iface, "Echo") }

// Who serves one call.
func (e *Echo) Who(ctx context.Context, in *wrapperspb.StringValue) (*wrapperspb.StringValue, error) {
	c := e.node.cfg
	if c.FailEvery > 0 && e.node.servedCount.Add(1)%int64(c.FailEvery) == 0 {
		return nil, errors.New("failing as configured")
	}
	if reply, isEnded, err := e.node.endInHandler(ctx); isEnded {
		return wrapperspb.String(reply), err
	}
	reply := fmt.Sprintf("%s/%s/%d/%s", c.App, cmp.Or(c.Color, c.Lane, "neutral"), c.Port, c.Version)
	below, err := e.node.executeCallPlan(ctx, cmp.Or(in.GetValue(), c.DefaultCalls))
	if err != nil {
		return nil, err
	}
	return wrapperspb.String(reply + below), nil
}

// executeCallPlan executes a plan and returns the answers in brackets.
func (n *node) executeCallPlan(ctx context.Context, plan string) (string, error) {
	calls := parseCallPlan(plan)
	if len(calls) == 0 {
		return "", nil
	}
	replies, errs := make([]string, len(calls)), make([]error, len(calls))
	var wg sync.WaitGroup
	for i, c := range calls {
		wg.Go(func() { replies[i], errs[i] = n.executeStep(ctx, c) })
	}
	wg.Wait()
	for i, err := range errs {
		if err != nil {
			return "", fmt.Errorf("%s: %w", calls[i].iface, err)
		}
	}
	slices.Sort(replies)
	return "[" + strings.Join(replies, ";") + "]", nil
}

type plannedCall struct{ iface, arg string }

// parseCallPlan parses the top level of a plan.
func parseCallPlan(plan string) (calls []plannedCall) {
	depth, start := 0, 0
	flush := func(end int) {
		if part := plan[start:end]; part != "" {
			iface, arg, _ := strings.Cut(part, "(")
			calls = append(calls, plannedCall{iface, strings.TrimSuffix(arg, ")")})
		}
		start = end + 1
	}
	for i, r := range plan {
		switch {
		case r == '(':
			depth++
		case r == ')':
			depth--
		case r == ';' && depth == 0:
			flush(i)
		}
	}
	flush(len(plan))
	return calls
}

func (n *node) stub(iface string) (*client.Connection, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if s := n.stubs[iface]; s != nil {
		return s, nil
	}
	if strings.HasPrefix(iface, dubboProtocolPrefix) && !n.cfg.usesDubbo() {
		return nil, fmt.Errorf("%s: name the interface in Config.Consume", iface)
	}
	opts := n.refOptions(iface)
	name, _, _ := strings.Cut(iface, "@")
	c, err := n.newClient()
	if err != nil {
		return nil, err
	}
	s, err := dial.WithRetry(func() (*client.Connection, error) {
		if usesHessian(iface) {
			return c.Dial(name, append(opts, protocolOptions(iface)...)...)
		}
		return c.DialWithInfo(name, &client.ClientInfo{InterfaceName: name, MethodNames: methodNames(iface)}, opts...)
	})
	if err != nil {
		return nil, err
	}
	n.stubs[iface] = s
	return s, nil
}

// refOptions returns the options of a reference. The interface may be followed by the cluster
// strategy and the load balancer for the call: "x.order@failfast,p2c".
func (n *node) refOptions(iface string) []client.ReferenceOption {
	name, how, _ := strings.Cut(iface, "@")
	opts := n.cfg.Overrides.referenceOptions(name)
	strategy, balancer, _ := strings.Cut(how, ",")
	if strategy = cmp.Or(strategy, n.cfg.Cluster); strategy != "" {
		opts = append(opts, client.WithCluster(strategy))
	}
	if balancer = cmp.Or(balancer, n.cfg.Balancer); balancer != "" {
		opts = append(opts, client.WithLoadBalance(balancer))
	}
	for _, p := range n.cfg.Params {
		key, value, _ := strings.Cut(p, "=")
		opts = append(opts, client.WithParam(key, value))
	}
	return opts
}

func (n *node) call(ctx context.Context, iface, arg string) (string, error) {
	if iface, form, ok := strings.Cut(iface, "#"); ok {
		return n.callWithKind(ctx, iface, form, arg)
	}
	if usesHessian(iface) {
		return n.callHessian(ctx, iface, arg)
	}
	s, err := n.stub(iface)
	if err != nil {
		return "", err
	}
	out := new(wrapperspb.StringValue)
	if err := s.CallUnary(ctx, []any{wrapperspb.String(arg)}, out, Method); err != nil {
		return "", err
	}
	return out.GetValue(), nil
}

// makeCalls makes N calls. Each belongs to a separate request unless Root is set.
func (n *node) makeCalls(c command, a *answer) {
	a.Replies, a.Errors = map[string]int{}, map[string]int{}
	var mu sync.Mutex
	ctx, done := n.startSharedRequest(context.Background(), c.IsOneRequest)
	defer done()
	slots := make(chan struct{}, max(1, c.Parallel))
	var wg sync.WaitGroup
	for range max(1, c.Count) {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			ctx, end := n.startSpan(ctx)
			defer end()
			reply, err := n.callWithEnding(ctx, c)
			mu.Lock()
			defer mu.Unlock()
			a.count(reply, err)
		})
	}
	wg.Wait()
}

func methodNames(iface string) []string {
	names := []string{Method}
	if strings.HasPrefix(iface, streamPrefix) {
		names = append(names, "Up", "Down", "Talk")
	}
	return names
}

func serviceInfo(iface string) *common.ServiceInfo {
	info := unaryInfo(iface)
	if strings.HasPrefix(iface, streamPrefix) {
		info.Methods = append(info.Methods, streamMethods()...)
	}
	return info
}

func unaryInfo(iface string) *common.ServiceInfo {
	return &common.ServiceInfo{
		InterfaceName: iface,
		ServiceType: (*interface {
			Who(context.Context, *wrapperspb.StringValue) (*wrapperspb.StringValue, error)
		})(nil),
		Methods: []common.MethodInfo{{
			Name:        Method,
			Type:        constant.CallUnary,
			ReqInitFunc: func() any { return new(wrapperspb.StringValue) },
			MethodFunc: func(ctx context.Context, args []any, impl any) (any, error) {
				reply, err := impl.(*Echo).Who(ctx, args[0].(*wrapperspb.StringValue))
				if err != nil {
					return nil, err
				}
				return triple_protocol.NewResponse(reply), nil
			},
		}},
	}
}

// waitListening waits until the port accepts connections.
func waitListening(port int, failed <-chan error) error {
	deadline := time.Now().Add(waitLimit / 2)
	for time.Now().Before(deadline) {
		select {
		case err := <-failed:
			return fmt.Errorf("serve: %w", err)
		case <-time.After(10 * time.Millisecond):
		}
		if c, err := net.Dial("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port))); err == nil {
			return c.Close()
		}
	}
	return fmt.Errorf("timed out after %v waiting for a listener on port %d", waitLimit/2, port)
}
