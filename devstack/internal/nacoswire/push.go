package nacoswire

import (
	"context"
	"strconv"

	nacosgrpc "github.com/nacos-group/nacos-sdk-go/v2/api/grpc"
	"github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc/rpc_request"
)

// writePushes sends the pending messages and pushes of a connection until ctx ends. Each push contains
// the newest state at the time of sending. A client that does not read blocks only its own writer.
func (s *Server) writePushes(ctx context.Context, c *conn, send func(*nacosgrpc.Payload) error) {
	for n := 0; ; {
		select {
		case <-ctx.Done():
			return
		case <-c.wakeWriter:
		}
		hold := s.faults.currentPushDelayMatcher()
		w := c.takePendingPushes(hold != nil && hold(s.describeConn(c)))
		for _, p := range w.outbox {
			if send(p) != nil {
				return
			}
		}
		for _, p := range s.encodePushes(c, w, &n) {
			if s.faults.shouldDropPush() {
				continue
			}
			if send(p) != nil {
				return
			}
		}
	}
}

// encodePushes encodes the pushes of one round. n is the number of pushes on the connection so far.
func (s *Server) encodePushes(c *conn, w pendingPushes, n *int) []*nacosgrpc.Payload {
	var all []*nacosgrpc.Payload
	add := func(typ string, body any) {
		p, err := encodePayload(typ, body)
		if err != nil {
			s.opts.Logger.Error("failed to encode a push request", "type", typ, "error", err)
			return
		}
		all = append(all, p)
	}
	id := func() *rpc_request.Request {
		*n++
		return &rpc_request.Request{RequestId: strconv.Itoa(*n)}
	}
	for _, k := range w.services {
		info, ok := s.naming.pushContent(c, k)
		if !ok {
			continue
		}
		add("NotifySubscriberRequest", rpc_request.NotifySubscriberRequest{
			NamingRequest: &rpc_request.NamingRequest{
				Request: id(), Namespace: k.Namespace, ServiceName: k.Name, GroupName: k.Group, Module: "naming",
			},
			ServiceInfo: info,
		})
	}
	for k, tenant := range w.configs {
		add("ConfigChangeNotifyRequest", rpc_request.ConfigChangeNotifyRequest{
			ConfigRequest: &rpc_request.ConfigRequest{
				Request: id(), Group: k.Group, DataId: k.DataID, Tenant: tenant, Module: "config",
			},
		})
	}
	return all
}
