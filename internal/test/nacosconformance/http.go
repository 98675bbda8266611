package nacosconformance

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/login"
)

// volatileFields lists the fields that have another value in each answer, such as times. The comparison
// replaces these values by a placeholder.
var volatileFields = []string{"id", "timestamp", "createTime", "modifyTime", "lastRefTime", "createIp"}

const volatileValuePlaceholder = "any"

// httpCase is a request with the complete answer of Nacos 3.1.
type httpCase struct {
	method, path string
	form         url.Values
	casMD5       string // MD5 for the compare-and-set of a publish
	status       int
	body         string // JSON or plain text
}

// testHTTPResponses compares complete answers of the HTTP API. A program that was tested with one server
// could otherwise depend on a field that the other server does not set.
func (s *suite) testHTTPResponses(t *testing.T) {
	if s.HTTP == "" {
		t.Skip("the target has no HTTP API")
	}
	id, svc := s.uniqueName("http"), s.uniqueService("http")
	in := instance{ip: "10.0.0.1", port: 20000, weight: 2, meta: map[string]string{"a": "b"}}
	svc.Group = s.uniqueName("http-group") // the lists of services contain only this one
	register(t, s.namingClient(t, ""), svc, in)
	s.awaitAdminList(t, svc, in.record())
	for _, a := range httpCases(id, svc) {
		want := strings.NewReplacer("SGROUP", svc.Group, "GROUP", configGroup, "SERVICE", svc.Name, "ID", id, "PATH", "/nacos"+a.path).Replace(a.body)
		awaitNoProblem(t, a.method+" "+a.path, func() string { // reads may lag behind writes
			status, got := s.sendHTTP(t, a)
			if status != a.status || !isSameResponse(got, want) {
				return fmt.Sprintf("got %d %s\nwant %d %s", status, got, a.status, want)
			}
			return ""
		})
	}
}

// httpCases returns requests for a config and a registered service, in the order of their use. It
// omits the routes in which the devstack differs on purpose: the login accepts every user, the state
// describes the devstack, and the console's routes need no port of their own.
func httpCases(id string, svc Service) []httpCase {
	old := url.Values{"dataId": {id}, "group": {configGroup}}
	config := url.Values{"namespaceId": {"public"}, "groupName": {configGroup}, "dataId": {id}}
	with := func(v url.Values, more ...string) url.Values {
		all := maps.Clone(v)
		for pair := range slices.Chunk(more, 2) {
			all.Set(pair[0], pair[1])
		}
		return all
	}
	record := url.Values{"namespaceId": {"public"}, "groupName": {svc.Group}, "serviceName": {svc.Name}}
	missing := with(record, "serviceName", "none"+svc.Name)
	const (
		done = `{"code":0,"message":"success","data":true}`
		item = `"id":"any","namespaceId":"public","groupName":"GROUP","dataId":"ID","md5":"bbac1ff0c1c51734580c28f78759357c","type":"text","appName":"","createTime":"any","modifyTime":"any"`
		host = `{"instanceId":"10.0.0.1#20000##SGROUP@@SERVICE","ip":"10.0.0.1","port":20000,"weight":2,"healthy":true,"enabled":true,"ephemeral":true,"clusterName":"DEFAULT","serviceName":"SGROUP@@SERVICE",
			"metadata":{"a":"b"},"instanceHeartBeatInterval":5000,"instanceHeartBeatTimeOut":15000,"ipDeleteTimeout":30000`
		gone = `{"timestamp":"any","status":410,"error":"Gone","path":"PATH"}`
	)
	return []httpCase{
		{"POST", "/v3/admin/cs/config", with(config, "content", "a=b&c"), "", 200, done},
		{"GET", "/v3/admin/cs/config/list", with(config, "search", "accurate", "pageNo", "1", "pageSize", "5"), "", 200,
			`{"code":0,"message":"success","data":{"totalCount":1,"pageNumber":1,"pagesAvailable":1,"pageItems":[{` + item + `}]}}`},
		{"GET", "/v3/admin/cs/config", config, "", 200, `{"code":0,"message":"success","data":{` + item + `,
			"content":"a=b&c","desc":null,"encryptedDataKey":"","createUser":null,"createIp":"any","configTags":null}}`},
		{"POST", "/v3/admin/cs/config", with(config, "content", "x"), "wrong", 500,
			`{"code":20005,"message":"resource conflict","data":"Cas publish fail, server md5 may have changed."}`},
		{"GET", "/v1/cs/configs", old, "", 200, "a=b&c"},
		{"GET", "/v1/cs/configs", url.Values{"dataId": {id}, "group": {configGroup}, "search": {"accurate"}, "pageNo": {"1"}, "pageSize": {"5"}}, "", 410, gone},
		{"DELETE", "/v3/admin/cs/config", config, "", 200, done},
		{"GET", "/v3/admin/cs/config", config, "", 404, `{"code":20004,"message":"resource not found","data":"Config not exist, please publish Config first."}`},
		{"GET", "/v1/cs/configs", old, "", 404, "config data not exist"},
		{"POST", "/v3/admin/cs/config", config, "", 400, `{"code":10000,"message":"parameter missing","data":"Required parameter 'content' type String is not present"}`},
		{"POST", "/v1/cs/configs", old, "", 400, `{"timestamp":"any","status":400,"error":"Bad Request","path":"PATH"}`},
		{"POST", "/v1/cs/configs", with(old, "content", "x"), "", 200, "true"},
		{"POST", "/v1/cs/configs", with(old, "content", "y"), "wrong", 500, "false"},
		{"DELETE", "/v1/cs/configs", old, "", 200, "true"},

		{"GET", "/v3/admin/ns/instance/list", record, "", 200, `{"code":0,"message":"success","data":[` + host + `}]}`},
		{"GET", "/v3/admin/ns/instance/list", missing, "", 404, `{"code":30000,"message":"server error","data":"service SGROUP@@noneSERVICE is not found!"}`},
		{"GET", "/v3/admin/ns/instance/list", with(record, "clusterName", "east"), "", 404, `{"code":30000,"message":"server error","data":"cluster east is not found!"}`},
		{"GET", "/v3/admin/ns/service", missing, "", 400,
			`{"code":21008,"message":"service not exist","data":"service not found, namespace: public, serviceName: SGROUP@@noneSERVICE"}`},
		{"PUT", "/v3/admin/ns/instance", with(missing, "ip", "10.0.0.1", "port", "1"), "", 400,
			`{"code":21004,"message":"instance error","data":"service not found, namespace: public, service: Service{namespace='public', group='SGROUP', name='noneSERVICE', ephemeral=true, revision=0}"}`},
		{"PUT", "/v3/admin/ns/instance", with(record, "ip", "10.0.0.1", "port", "1", "weight", "10001"), "", 400,
			`{"code":21001,"message":"weight error","data":"instance format invalid: The weights range from 0.0 to 10000.0"}`},
		{"PUT", "/v1/ns/instance", with(record, "ip", "10.0.0.1", "port", "1"), "", 410, gone},
		{"GET", "/v3/admin/ns/ops/metrics", nil, "", 200, `{"code":0,"message":"success","data":{"status":"UP"}}`},
		{"GET", "/v3/admin/core/state/readiness", nil, "", 200, `{"code":0,"message":"success","data":"ok"}`},
		{"GET", "/v3/admin/core/state/liveness", nil, "", 200, `{"code":0,"message":"success","data":"ok"}`},
		{"GET", "/v1/ns/operator/metrics", nil, "", 200, `{"status":"UP"}`},
		{"GET", "/v1/ns/service/list", with(record, "pageNo", "1", "pageSize", "5"), "", 200, `{"count":1,"doms":["SERVICE"]}`},
		{"GET", "/v1/ns/instance/list", record, "", 200, `{"name":"SGROUP@@SERVICE","groupName":"SGROUP","clusters":"","cacheMillis":10000,
			"hosts":[` + host + `}],"lastRefTime":"any","checksum":"","allIps":false,"reachProtectionThreshold":false,"valid":true}`},
		{"GET", "/v3/admin/ns/service", record, "", 200, `{"code":0,"message":"success","data":{"namespaceId":"public","serviceName":"SERVICE","groupName":"SGROUP",
			"clusterMap":{"DEFAULT":{"clusterName":"DEFAULT","healthChecker":{"type":"TCP"},"healthyCheckPort":80,"useInstancePortForCheck":true,"metadata":{},"hosts":null}},
			"metadata":{},"protectThreshold":0,"selector":{"type":"none","contextType":"NONE"},"ephemeral":true}}`},
		{"GET", "/v3/admin/ns/service/list", url.Values{"groupNameParam": {svc.Group}, "serviceNameParam": {"none"}, "pageNo": {"1"}, "pageSize": {"5"}}, "", 200,
			`{"code":0,"message":"success","data":{"totalCount":0,"pageNumber":1,"pagesAvailable":0,"pageItems":[]}}`},
		{"GET", "/v3/admin/ns/service/list", url.Values{"groupNameParam": {svc.Group[1:]}, "serviceNameParam": {svc.Name[1:]}, "pageNo": {"1"}, "pageSize": {"5"}}, "", 200,
			`{"code":0,"message":"success","data":{"totalCount":1,"pageNumber":1,"pagesAvailable":1,"pageItems":[
			{"name":"SERVICE","groupName":"SGROUP","clusterCount":1,"ipCount":1,"healthyInstanceCount":1,"triggerFlag":"false"}]}}`},
		{"PUT", "/v3/admin/ns/instance", with(record, "ip", "10.0.0.1", "port", "20000"), "", 200, `{"code":0,"message":"success","data":"ok"}`},
	}
}

func (s *suite) sendHTTP(t *testing.T, a httpCase) (status int, body string) {
	t.Helper()
	target, form := "http://"+s.HTTP+"/nacos"+a.path, a.form.Encode()
	if a.method == http.MethodGet || a.method == http.MethodDelete {
		target, form = target+"?"+form, ""
	}
	req, err := http.NewRequestWithContext(t.Context(), a.method, target, strings.NewReader(form))
	if err != nil {
		t.Fatal(err)
	}
	req.Close = true
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if a.casMD5 != "" {
		req.Header.Set("casMd5", a.casMD5)
	}
	res, err := login.Do(http.DefaultClient, req)
	if err != nil {
		return 0, err.Error()
	}
	defer func() { _ = res.Body.Close() }()
	raw, err := io.ReadAll(res.Body)
	if err != nil {
		return 0, err.Error()
	}
	return res.StatusCode, strings.TrimSpace(string(raw))
}

// isSameResponse compares JSON by its values, and other texts literally.
func isSameResponse(got, want string) bool {
	var a, b any
	if json.Unmarshal([]byte(want), &b) != nil {
		return got == want
	}
	return json.Unmarshal([]byte(got), &a) == nil && reflect.DeepEqual(maskVolatileFields(a), maskVolatileFields(b))
}

// maskVolatileFields replaces the values of changing fields.
func maskVolatileFields(v any) any {
	switch v := v.(type) {
	case map[string]any:
		for k := range v {
			v[k] = maskVolatileFields(v[k])
			if slices.Contains(volatileFields, k) || k == "createUser" && login.IsRequired {
				v[k] = volatileValuePlaceholder
			}
		}
	case []any:
		for i := range v {
			v[i] = maskVolatileFields(v[i])
		}
	}
	return v
}
