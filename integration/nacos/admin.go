package nacos

import (
	"context"
	"encoding/json"
	"errors"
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

var errNotFound = errors.New("not found")

// codeServerError is the code in the body if an object was not found. If the server does not know
// the path, the body contains no such code.
const codeServerError = 30000

const instanceAdminPath = "/nacos/v3/admin/ns/instance"

// AdminList returns all instances of a service from the server's admin API, including disabled
// ones, which subscribers do not receive. If the service has no instances, the server answers "not
// found", and AdminList returns an empty list.
func (s *Server) AdminList(ctx context.Context, group, service string) ([]Instance, error) {
	var list []Instance
	query := url.Values{"groupName": {group}, "serviceName": {service}}
	err := s.callAdminAPI(ctx, http.MethodGet, instanceAdminPath+"/list?"+query.Encode(), nil, &list)
	if errors.Is(err, errNotFound) {
		return nil, nil
	}
	return list, err
}

// AdminUpdate sets the weight, enabled flag and metadata of an instance, like an operator in the
// console. Afterwards the server prefers these values to those of the instance's own client.
func (s *Server) AdminUpdate(ctx context.Context, group, service string, i Instance) error {
	metadata, err := json.Marshal(i.Metadata)
	if err != nil {
		return fmt.Errorf("nacos: admin API request failed: %w", err)
	}
	form := url.Values{
		"groupName": {group}, "serviceName": {service},
		"ip": {i.IP}, "port": {strconv.Itoa(i.Port)},
		"weight":    {strconv.FormatFloat(i.Weight, 'g', -1, 64)},
		"enabled":   {strconv.FormatBool(i.Enabled)},
		"healthy":   {strconv.FormatBool(i.Healthy)},
		"ephemeral": {strconv.FormatBool(i.Ephemeral)},
		"metadata":  {string(metadata)},
	}
	if i.Cluster != "" {
		form.Set("clusterName", i.Cluster)
	}
	return s.callAdminAPI(ctx, http.MethodPut, instanceAdminPath, form, nil)
}

// callAdminAPI calls the admin API and decodes the data of its answer.
func (s *Server) callAdminAPI(ctx context.Context, method, path string, form url.Values, data any) error {
	req, err := http.NewRequestWithContext(ctx, method, "http://"+s.Addr()+path, strings.NewReader(form.Encode()))
	if err != nil {
		return fmt.Errorf("nacos: admin API request failed: %w", err)
	}
	if form != nil {
		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	req.Close = true
	res, err := login.Do(http.DefaultClient, req)
	if err != nil {
		return fmt.Errorf("nacos: admin API request failed: %w", err)
	}
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	if err != nil {
		return fmt.Errorf("nacos: admin API request failed: %w", err)
	}
	var answer struct {
		Code    int             `json:"code"`
		Message string          `json:"message"`
		Data    json.RawMessage `json:"data"`
	}
	err = json.Unmarshal(body, &answer)
	if err == nil && res.StatusCode == http.StatusNotFound && answer.Code == codeServerError {
		return fmt.Errorf("nacos: admin API request failed: %w: %s", errNotFound, answer.Data)
	}
	if err != nil || res.StatusCode != http.StatusOK || answer.Code != 0 {
		return fmt.Errorf("nacos: admin API request %s %s returned status %s: %s", method, path, res.Status, body)
	}
	if data == nil {
		return nil
	}
	if err := json.Unmarshal(answer.Data, data); err != nil {
		return fmt.Errorf("nacos: failed to decode the admin API response of %s: %w: %s", path, err, body)
	}
	return nil
}
