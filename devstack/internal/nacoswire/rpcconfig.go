package nacoswire

import (
	"errors"

	"github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc/rpc_response"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
)

// configResponse is the answer to a config query. The type of the client library encodes the tag as a
// boolean, which clients in other languages cannot parse.
type configResponse struct {
	*rpc_response.Response
	Content      string `json:"content"`
	ContentType  string `json:"contentType"`
	MD5          string `json:"md5"`
	LastModified int64  `json:"lastModified"`
}

func (s *Server) handleConfigQuery(_ *conn, body []byte) (response, error) {
	req, err := decode[configRequest](body)
	if err != nil {
		return response{}, err
	}
	found, ok := s.configs.get(req.key())
	if !ok {
		head := failureHeader(codeNotFound, errNoConfig.Error())
		return newResponse("ConfigQueryResponse", head, configResponse{Response: head}), nil
	}
	head := successHeader()
	return newResponse("ConfigQueryResponse", head, configResponse{
		Response: head, Content: found.Content, ContentType: found.Type, MD5: found.MD5, LastModified: unixMillis(found.Modified),
	}), nil
}

func (s *Server) handleConfigPublish(_ *conn, body []byte) (response, error) {
	req, err := decode[configRequest](body)
	if err != nil {
		return response{}, err
	}
	c := Config{
		Key: req.key(), Content: req.Content,
		Type: contentType(req.AdditionMap["type"]), App: req.AdditionMap["appName"],
	}
	if req.Content == "" {
		return response{}, errors.New("content is empty")
	}
	if err := s.configs.publish(c, req.CasMD5); err != nil {
		return response{}, err
	}
	return emptyResponse("ConfigPublishResponse", successHeader()), nil
}

func contentType(named string) string {
	if named == "" {
		return "text"
	}
	return named
}

func (s *Server) handleConfigRemove(_ *conn, body []byte) (response, error) {
	req, err := decode[configRequest](body)
	if err != nil {
		return response{}, err
	}
	s.configs.remove(req.key())
	return emptyResponse("ConfigRemoveResponse", successHeader()), nil
}

func (s *Server) handleConfigListen(c *conn, body []byte) (response, error) {
	req, err := decode[listenRequest](body)
	if err != nil {
		return response{}, err
	}
	changed := []model.ConfigContext{}
	for _, l := range req.Contexts {
		k := NewConfigKey(l.Tenant, l.Group, l.DataId)
		if !req.Listen {
			s.configs.removeListener(c, k)
			continue
		}
		if s.configs.addListener(c, k, l.Tenant, l.Md5) {
			changed = append(changed, model.ConfigContext{Group: l.Group, DataId: l.DataId, Tenant: l.Tenant})
		}
	}
	head := successHeader()
	return newResponse("ConfigChangeBatchListenResponse", head,
		rpc_response.ConfigChangeBatchListenResponse{Response: head, ChangedConfigs: changed}), nil
}
