package naming

import (
	"github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc/rpc_request"
	"github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc/rpc_response"
	"github.com/nacos-group/nacos-sdk-go/v2/common/security"
	"google.golang.org/grpc/status"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/nacos/auth"
	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
)

// Requester is the layer of nacos-sdk-go that sends a request, up to three times.
type Requester interface {
	Request(request rpc_request.IRequest, timeoutMillis int64) (rpc_response.IResponse, error)
}

// Send returns the answer to a request on the gRPC port, for instances or for documents. It waits for
// the login first. If the server answers with a failure, the error wraps a [refusal.Error].
func Send[T rpc_response.IResponse](
	connection Requester, session *auth.Session, request rpc_request.IRequest, resource security.RequestResource, timeoutMillis uint64,
) (answer T, err error) {
	var response rpc_response.IResponse
	err = session.Send(resource, func(credentials map[string]string) (err error) {
		request.PutAllHeaders(credentials)
		response, err = connection.Request(request, int64(timeoutMillis))
		return classifyResponse(response, err)
	})
	if refusal.CauseOf(err) == refusal.Unsupported {
		return answer, textLacksAbility.NewError(describeAbility(request), err)
	}
	if err != nil {
		return answer, err
	}
	answer, ok := response.(T)
	if !ok {
		return answer, textWrongAnswer.NewError(request.GetRequestType(), response.GetResponseType())
	}
	return answer, nil
}

// describeAbility names what a server needs for a request.
func describeAbility(request rpc_request.IRequest) message.Message {
	if _, isBatch := request.(*rpc_request.BatchInstanceRequest); isBatch {
		return textBatchAbility.New()
	}
	return textRequestAbility.New(request.GetRequestType())
}

func classifyResponse(response rpc_response.IResponse, err error) error {
	switch _, isFromGRPC := status.FromError(err); {
	case err == nil && response.IsSuccess():
		return nil
	case response != nil && !response.IsSuccess(): // for missing rights, nacos-sdk-go returns an error too
		return refusal.FromAnswer(response.GetErrorCode(), response.GetMessage())
	case isFromGRPC, IsConnectionError(err), refusal.ClassOf(err) != refusal.None:
		return err
	}
	return refusal.FromAnswer(0, err.Error()) // of an ErrorResponse, nacos-sdk-go keeps only the message
}
