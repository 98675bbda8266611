package guard

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
)

// adminOperation is a request of the admin API.
type adminOperation struct{ method, nacos3Path, nacos2Path string }

var (
	logIn         = adminOperation{http.MethodPost, "/v3/auth/user/login", "/v1/auth/users/login"}
	readService   = adminOperation{http.MethodGet, "/v3/admin/ns/service", "/v1/ns/catalog/service"}
	listInstances = adminOperation{http.MethodGet, "/v3/admin/ns/instance/list", "/v1/ns/catalog/instances"}
	editInstance  = adminOperation{http.MethodPut, "/v3/admin/ns/instance", "/v1/ns/instance"}
)

func (op adminOperation) path(isNacos2 bool) string {
	if isNacos2 {
		return op.nacos2Path
	}
	return op.nacos3Path
}

// nacos2Fields returns the fields of a request for Nacos 2. It takes the group from the name of the
// service, and lists in pages. One page has all instances, because the order can change between pages.
func nacos2Fields(v url.Values) url.Values {
	fields := maps.Clone(v)
	fields.Set("serviceName", v.Get("groupName")+"@@"+v.Get("serviceName"))
	fields.Set("pageNo", "1")
	fields.Set("pageSize", "1000000")
	return fields
}

// clusterNames are the sorted clusters in the description of a service.
type clusterNames []string

func (c *clusterNames) UnmarshalJSON(text []byte) error {
	var service struct {
		ByName map[string]json.RawMessage `json:"clusterMap"` // Nacos 3
		List   []struct{ Name string }    `json:"clusters"`   // Nacos 2
	}
	err := json.Unmarshal(text, &service)
	*c = slices.Collect(maps.Keys(service.ByName))
	for _, cluster := range service.List {
		*c = append(*c, cluster.Name)
	}
	slices.Sort(*c)
	return err
}

// Codes of Nacos 3 for a service or cluster without instances. The first one comes with status 404.
// The response for an unknown path has no code.
const (
	codeNotFound  = 30000
	codeNoService = 21008
)

func decodeNacos3Response(body []byte, status int, data any) error {
	var answer struct {
		Code int             `json:"code"`
		Data json.RawMessage `json:"data"`
	}
	err := json.Unmarshal(body, &answer)
	switch {
	case err == nil && (status == http.StatusNotFound && answer.Code == codeNotFound || answer.Code == codeNoService):
		return fmt.Errorf("%w: %.200s", errNoInstances, answer.Data)
	case err != nil || status != http.StatusOK || answer.Code != 0:
		return responseError(body, status)
	case data == nil:
		return nil
	}
	return json.Unmarshal(answer.Data, data)
}

// nacos2NotFound matches the answer for a service or cluster without instances. Its status is 404 or 500,
// depending on the module of Nacos that handles the exception.
var nacos2NotFound = regexp.MustCompile(`(service|cluster) .* is not found!`)

func decodeNacos2Response(body []byte, status int, data any) error {
	switch {
	case status != http.StatusOK && nacos2NotFound.Match(body):
		return fmt.Errorf("%w: %.200s", errNoInstances, body)
	case status != http.StatusOK, data == nil && string(body) != "ok":
		return responseError(body, status)
	case data == nil:
		return nil
	}
	var page struct{ List json.RawMessage }
	if json.Unmarshal(body, &page) == nil && page.List != nil {
		body = page.List
	}
	return json.Unmarshal(body, data)
}

// responseError returns the error for a response that is not a result.
func responseError(body []byte, status int) error {
	switch status {
	case http.StatusUnauthorized, http.StatusForbidden:
		return fmt.Errorf("the admin API of Nacos needs a user with rights for the registry; the command takes it from BLUE_GREEN_NACOS_USERNAME: %w", refusal.FromAnswer(status, fmt.Sprintf("%.200s", body)))
	case http.StatusNotFound, http.StatusGone, http.StatusNotImplemented:
		return fmt.Errorf("status %d: %w", status, errNoAPI)
	}
	return fmt.Errorf("status %d: %w", status, refusal.FromAnswer(status, fmt.Sprintf("%.300s", body)))
}
