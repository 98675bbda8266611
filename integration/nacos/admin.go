package nacos

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/test/login"
)

// Instance is a record of a service in the admin API. The API also returns disabled records.
type Instance struct {
	IP        string            `json:"ip"`
	Port      int               `json:"port"`
	Weight    float64           `json:"weight"`
	Enabled   bool              `json:"enabled"`
	Healthy   bool              `json:"healthy"`
	Ephemeral bool              `json:"ephemeral"`
	Cluster   string            `json:"clusterName"`
	Metadata  map[string]string `json:"metadata"`
}

const defaultCluster = "DEFAULT"

// AdminList returns all instances of a service in the default cluster, including disabled ones, which
// subscribers do not receive. If the service has no instances, the server answers "not found", and
// AdminList returns an empty list.
func (s *Server) AdminList(ctx context.Context, group, service string) ([]Instance, error) {
	path := "/v3/admin/ns/instance/list"
	query := url.Values{"groupName": {group}, "serviceName": {service}}
	if s.IsNacos2() {
		path = "/v1/ns/catalog/instances"
		query = url.Values{"serviceName": {group + "@@" + service}, "clusterName": {defaultCluster}, "pageNo": {"1"}, "pageSize": {"10000"}}
	}
	status, body, err := s.send(ctx, http.MethodGet, path+"?"+query.Encode(), nil)
	if err != nil || strings.Contains(body, " is not found!") {
		return nil, err
	}
	var answer struct {
		Code       int
		Data, List []Instance // Nacos 3, Nacos 2
	}
	if err := json.Unmarshal([]byte(body), &answer); err != nil || status != http.StatusOK || answer.Code != 0 {
		return nil, fmt.Errorf("nacos: GET %s returned status %d: %s", path, status, body)
	}
	return append(answer.Data, answer.List...), nil
}

// AdminUpdate sets the weight, enabled flag and metadata of an instance, like an operator in the
// console. Afterwards the server prefers these values to those of the instance's own client.
func (s *Server) AdminUpdate(ctx context.Context, group, service string, i Instance) error {
	metadata, err := json.Marshal(i.Metadata)
	if err != nil {
		return fmt.Errorf("nacos: failed to encode the metadata: %w", err)
	}
	path, confirmation := "/v3/admin/ns/instance", `"code":0,`
	if s.IsNacos2() {
		path, confirmation = "/v1/ns/instance", "ok"
	}
	status, body, err := s.send(ctx, http.MethodPut, path, url.Values{
		"groupName": {group}, "serviceName": {service}, "clusterName": {cmp.Or(i.Cluster, defaultCluster)},
		"ip": {i.IP}, "port": {strconv.Itoa(i.Port)},
		"weight":    {strconv.FormatFloat(i.Weight, 'g', -1, 64)},
		"enabled":   {strconv.FormatBool(i.Enabled)},
		"healthy":   {strconv.FormatBool(i.Healthy)},
		"ephemeral": {strconv.FormatBool(i.Ephemeral)},
		"metadata":  {string(metadata)},
	})
	if err == nil && (status != http.StatusOK || !strings.Contains(body, confirmation)) {
		return fmt.Errorf("nacos: PUT %s returned status %d: %s", path, status, body)
	}
	return err
}

// send sends a request to a path below /nacos, as the administrator if all servers require a login.
func (s *Server) send(ctx context.Context, method, path string, form url.Values) (status int, body string, err error) {
	req, err := s.newRequest(ctx, method, path, form)
	if err != nil {
		return 0, "", err
	}
	return readResponse(login.Do(http.DefaultClient, req)) //nolint:bodyclose // readResponse closes it
}

func (s *Server) newRequest(ctx context.Context, method, path string, form url.Values) (*http.Request, error) {
	req, err := http.NewRequestWithContext(ctx, method, "http://"+s.Addr()+"/nacos"+path, strings.NewReader(form.Encode()))
	if err != nil {
		return nil, fmt.Errorf("nacos: %w", err)
	}
	if form != nil {
		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	req.Close = true
	return req, nil
}

func readResponse(res *http.Response, err error) (status int, body string, _ error) {
	if err != nil {
		return 0, "", fmt.Errorf("nacos: %w", err)
	}
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	return res.StatusCode, string(text), err
}
