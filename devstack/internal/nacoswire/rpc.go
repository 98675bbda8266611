package nacoswire

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	nacosgrpc "github.com/nacos-group/nacos-sdk-go/v2/api/grpc"
	"github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc/rpc_response"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/anypb"
)

// Codes of the protocol.
const (
	resultOK                   = 200
	resultFail                 = 500
	codeNotFound               = 300
	codeConnectionUnregistered = 301 // the client reconnects
	codeNoHandler              = 302
	codeServerError            = 500
)

// The types of general requests, which concern neither configs nor naming.
const (
	typeServerCheck = "ServerCheckRequest"
	typeHealthCheck = "HealthCheckRequest"
	typeSetup       = "ConnectionSetupRequest"
	typeSetupAck    = "SetupAckRequest"
	typeError       = "ErrorResponse"
)

// response is a response with its type.
type response struct {
	typ    string
	body   any
	header *rpc_response.Response // embedded in body
}

func newResponse(typ string, head *rpc_response.Response, body any) response {
	return response{typ: typ, body: body, header: head}
}

func successHeader() *rpc_response.Response {
	return &rpc_response.Response{ResultCode: resultOK, Success: true}
}

func failureHeader(code int, message string) *rpc_response.Response {
	return &rpc_response.Response{ResultCode: resultFail, ErrorCode: code, Message: message}
}

// emptyResponse returns an answer without additional fields. Most write requests get one.
func emptyResponse(typ string, head *rpc_response.Response) response {
	return newResponse(typ, head, head)
}

func errorResponse(code int, message string) response {
	return emptyResponse(typeError, failureHeader(code, message))
}

// handler handles one type of unary request.
type handler struct {
	responseType string // type of the answer
	serve        func(s *Server, c *conn, body []byte) (response, error)
}

func newRequestHandlers() map[string]handler {
	return map[string]handler{
		typeHealthCheck:            {"HealthCheckResponse", (*Server).handleHealthCheck},
		"ConfigQueryRequest":       {"ConfigQueryResponse", (*Server).handleConfigQuery},
		"ConfigPublishRequest":     {"ConfigPublishResponse", (*Server).handleConfigPublish},
		"ConfigRemoveRequest":      {"ConfigRemoveResponse", (*Server).handleConfigRemove},
		"ConfigBatchListenRequest": {"ConfigChangeBatchListenResponse", (*Server).handleConfigListen},
		"InstanceRequest":          {"InstanceResponse", (*Server).handleInstanceRequest},
		"BatchInstanceRequest":     {"BatchInstanceResponse", (*Server).handleBatchRegistration},
		"SubscribeServiceRequest":  {"SubscribeServiceResponse", (*Server).handleSubscribe},
		"ServiceQueryRequest":      {"QueryServiceResponse", (*Server).handleServiceQuery},
		"ServiceListRequest":       {"ServiceListResponse", (*Server).handleServiceList},
	}
}

// requestHandlers is read-only.
var requestHandlers = newRequestHandlers()

// Request implements the unary method of the protocol.
func (s *Server) Request(ctx context.Context, p *nacosgrpc.Payload) (*nacosgrpc.Payload, error) {
	c := connFromContext(ctx)
	if c == nil {
		return nil, status.Error(codes.Internal, "the connection has no id")
	}
	c.markActive()
	typ, body := p.GetMetadata().GetType(), p.GetBody().GetValue()
	a := s.respond(c, typ, body, p.GetMetadata().GetHeaders())
	if err := s.faults.delayResponse(ctx, s.ctx, typ); err != nil {
		return nil, status.FromContextError(err).Err()
	}
	a.header.RequestId = requestID(body)
	return encodePayload(a.typ, a.body)
}

// respond applies the faults and then handles the request.
func (s *Server) respond(c *conn, typ string, body []byte, headers map[string]string) response {
	if typ != typeServerCheck && !c.isReady() {
		return errorResponse(codeConnectionUnregistered, "Connection is unregistered.")
	}
	h, known := requestHandlers[typ]
	if !known && typ != typeServerCheck {
		s.reportUnknownRequest("gRPC " + typ)
		return errorResponse(codeNoHandler, "not implemented in the embedded server: "+typ)
	}
	if typ == typeServerCheck {
		h = handler{"ServerCheckResponse", (*Server).handleServerCheck}
	}
	write, isWrite := parseNamingWrite(c, typ, body)
	a, replaced := s.applyFaults(c, typ, body, headers, write, h)
	serve := func() (applied bool) {
		if replaced {
			return false
		}
		var err error
		if a, err = h.serve(s, c, body); err != nil {
			a = emptyResponse(h.responseType, failureHeader(codeServerError, err.Error()))
		}
		return a.header.Success
	}
	if isWrite {
		s.journal.applyAndRecord(write, serve)
	} else {
		serve()
	}
	return a
}

// applyFaults returns the answer of the fault that replaces the handler, if there is one.
func (s *Server) applyFaults(c *conn, typ string, body []byte, headers map[string]string, w Write, h handler) (a response, replaced bool) {
	if refused := s.admission.check(typ, headers["accessToken"], time.Now()); refused != nil {
		return emptyResponse(h.responseType, refused), true
	}
	if s.faults.shouldFail(typ) {
		if typ == typeServerCheck {
			return emptyResponse(h.responseType, failureHeader(codeNotFound, "server is starting now, please try again later")), true
		}
		return errorResponse(codeServerError, "failure injected by the test"), true
	}
	if w.Type != "" && s.closeIfExcluded(c, &w.Service) {
		return errorResponse(codeConnectionUnregistered, "Connection is unregistered."), true
	}
	if control := s.faults.controlFunc(typ); control != nil {
		handled, err := control(Request{Type: typ, Conn: s.describeConn(c), Body: body, Headers: headers})
		if errors.Is(err, ErrForbidden) {
			return emptyResponse(h.responseType, failureHeader(codeForbidden, err.Error())), true
		}
		if err != nil {
			return errorResponse(codeServerError, err.Error()), true
		}
		if handled {
			return emptyResponse(h.responseType, successHeader()), true
		}
	}
	return response{}, false
}

func (s *Server) reportUnknownRequest(what string) {
	s.opts.Logger.Error("not implemented in the embedded Nacos", "request", what)
	if s.opts.OnUnknownRequest != nil {
		s.opts.OnUnknownRequest(what)
	}
}

func (s *Server) handleServerCheck(c *conn, _ []byte) (response, error) {
	head := successHeader()
	return newResponse("ServerCheckResponse", head, struct {
		*rpc_response.ServerCheckResponse
		SupportAbilityNegotiation bool `json:"supportAbilityNegotiation"`
	}{&rpc_response.ServerCheckResponse{Response: head, ConnectionId: c.id}, true}), nil
}

func (s *Server) handleHealthCheck(*conn, []byte) (response, error) {
	return emptyResponse("HealthCheckResponse", successHeader()), nil
}

// RequestBiStream implements the bidirectional stream of the protocol. The client sends its setup
// request and acknowledgements, and the server sends pushes.
func (s *Server) RequestBiStream(stream grpc.BidiStreamingServer[nacosgrpc.Payload, nacosgrpc.Payload]) error {
	c := connFromContext(stream.Context())
	if c == nil {
		return status.Error(codes.Internal, "the connection has no id")
	}
	ctx, cancel := context.WithCancel(stream.Context())
	written := make(chan struct{})
	go func() {
		defer close(written)
		s.writePushes(ctx, c, stream.Send)
	}()
	defer func() {
		s.closeConn(c) // also unblocks a writer whose client does not read
		cancel()
		<-written
	}()
	for {
		p, err := stream.Recv()
		if err != nil {
			return nil //nolint:nilerr // the client has gone, which is how streams end
		}
		c.markActive()
		if p.GetMetadata().GetType() == typeSetup {
			if err := s.handleConnectionSetup(c, p.GetBody().GetValue()); err != nil {
				return status.Error(codes.InvalidArgument, err.Error())
			}
		}
		// All other messages are acknowledgements. Like Nacos, the server ignores them.
	}
}

// handleConnectionSetup completes the setup of a connection. A client that sends an ability table waits for the
// acknowledgement.
func (s *Server) handleConnectionSetup(c *conn, body []byte) error {
	req, err := decode[setupRequest](body)
	if err != nil {
		return err
	}
	c.mu.Lock()
	c.isSetUp, c.version, c.tenant, c.labels = true, req.ClientVersion, req.Tenant, req.Labels
	for _, label := range []string{"AppName", "Client-AppName"} {
		if c.app == "" {
			c.app = req.Labels[label]
		}
	}
	c.mu.Unlock()
	if s.closeIfExcluded(c, nil) {
		return nil
	}
	if req.AbilityTable != nil {
		p, err := encodePayload(typeSetupAck, map[string]any{"module": "internal", "requestId": c.id, "abilityTable": map[string]bool{}})
		if err != nil {
			return err
		}
		c.enqueuePush(p)
	}
	return nil
}

// encodePayload encodes a message. The protocol requires an address of the server, which is always the
// loopback address here.
func encodePayload(typ string, body any) (*nacosgrpc.Payload, error) {
	raw, err := json.Marshal(body)
	if err != nil {
		return nil, status.Errorf(codes.Internal, "encode %s: %v", typ, err)
	}
	return &nacosgrpc.Payload{
		Metadata: &nacosgrpc.Metadata{Type: typ, ClientIp: "127.0.0.1"},
		Body:     &anypb.Any{Value: raw},
	}, nil
}

func requestID(body []byte) string {
	var head struct {
		RequestID string `json:"requestId"`
	}
	if err := json.Unmarshal(body, &head); err != nil {
		return ""
	}
	return head.RequestID
}

// unixMillis returns a time in the format of the protocol.
func unixMillis(t time.Time) int64 { return t.UnixMilli() }
