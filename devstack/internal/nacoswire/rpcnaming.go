package nacoswire

import (
	"fmt"
	"unicode/utf16"

	"github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc/rpc_response"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
)

// The types of instance requests.
const (
	actionRegister   = "registerInstance"
	actionDeregister = "deregisterInstance"
	actionBatch      = "batchRegisterInstance"
)

func (s *Server) handleInstanceRequest(c *conn, body []byte) (response, error) {
	req, k, err := decodeServiceRequest[instanceRequest](body)
	if err != nil {
		return response{}, err
	}
	switch req.Type {
	case actionRegister:
		if err := s.register(c, k, []model.Instance{req.Instance}, false); err != nil {
			return response{}, err
		}
	case actionDeregister:
		s.naming.removePublication(c, k)
	default:
		return response{}, fmt.Errorf("unsupported request type %q", req.Type)
	}
	return emptyResponse("InstanceResponse", successHeader()), nil
}

func (s *Server) handleBatchRegistration(c *conn, body []byte) (response, error) {
	req, k, err := decodeServiceRequest[instanceRequest](body)
	if err != nil {
		return response{}, err
	}
	if req.Type != actionBatch {
		return response{}, fmt.Errorf("unsupported request type %q", req.Type)
	}
	if err := s.register(c, k, req.Instances, true); err != nil {
		return response{}, err
	}
	return emptyResponse("BatchInstanceResponse", successHeader()), nil
}

// register accepts only ephemeral instances, because persistent ones do not belong to a connection.
func (s *Server) register(c *conn, k ServiceKey, instances []model.Instance, batch bool) error {
	for _, in := range instances {
		if in.Ip == "" {
			return fmt.Errorf("an instance of %s has no ip", k.nameWithGroup())
		}
		if !in.Ephemeral {
			return fmt.Errorf("%s:%d of %s: persistent instances are not implemented in the embedded server", in.Ip, in.Port, k.nameWithGroup())
		}
		if metadataLength(in.Metadata) > maxMetadataLength {
			return fmt.Errorf("param check invalid: param 'Metadata' is illegal, the param length should not exceed %d", maxMetadataLength)
		}
	}
	s.naming.putPublication(c, k, instances, batch)
	return nil
}

// maxMetadataLength is the maximum length of an instance's metadata. A real server has the same
// limit unless its parameter check is disabled.
const maxMetadataLength = 1024

// metadataLength returns the length of keys and values in UTF-16 units, as a real server counts it.
func metadataLength(metadata map[string]string) int {
	n := 0
	for k, v := range metadata {
		n += len(utf16.Encode([]rune(k))) + len(utf16.Encode([]rune(v)))
	}
	return n
}

func (s *Server) handleSubscribe(c *conn, body []byte) (response, error) {
	req, k, err := decodeServiceRequest[subscribeRequest](body)
	if err != nil {
		return response{}, err
	}
	change := s.naming.unsubscribe
	if req.Subscribe {
		change = s.naming.subscribe
	}
	head := successHeader()
	return newResponse("SubscribeServiceResponse", head,
		rpc_response.SubscribeServiceResponse{Response: head, ServiceInfo: change(c, k, req.Clusters)}), nil
}

func (s *Server) handleServiceQuery(_ *conn, body []byte) (response, error) {
	req, k, err := decodeServiceRequest[queryRequest](body)
	if err != nil {
		return response{}, err
	}
	info := s.naming.query(k, req.Cluster, req.HealthyOnly)
	head := successHeader()
	return newResponse("QueryServiceResponse", head, rpc_response.QueryServiceResponse{Response: head, ServiceInfo: info}), nil
}

func (s *Server) handleServiceList(_ *conn, body []byte) (response, error) {
	req, err := decode[listRequest](body)
	if err != nil {
		return response{}, err
	}
	names := s.naming.serviceNames(req.Namespace, req.GroupName)
	head := successHeader()
	return newResponse("ServiceListResponse", head, rpc_response.ServiceListResponse{
		Response: head, Count: len(names), ServiceNames: append([]string{}, paginate(names, req.PageNo, req.PageSize)...), // never null
	}), nil
}

// decodeServiceRequest decodes a request for a service.
func decodeServiceRequest[T interface{ key() (ServiceKey, error) }](body []byte) (T, ServiceKey, error) {
	req, err := decode[T](body)
	if err != nil {
		return req, ServiceKey{}, err
	}
	k, err := req.key()
	return req, k, err
}

// paginate returns one page of a list. The first page has the number 1. A size below 1 selects the
// whole list.
func paginate[T any](all []T, no, size int) []T {
	if size < 1 {
		return all
	}
	first := min((max(no, 1)-1)*size, len(all))
	return all[first:min(first+size, len(all))]
}
