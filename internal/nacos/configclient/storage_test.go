package configclient

import (
	"strings"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
)

func TestAnswersOfBothVersions(t *testing.T) {
	const row = `{"content":"c","md5":"m","desc":"d","configTags":null}`
	stored := Document{Metadata{Description: "d"}, "c", "m"}
	for name, tt := range map[string]struct {
		status   int
		body     string
		isAnswer bool
		want     Document
	}{
		"Nacos 3":           {200, `{"code":0,"data":` + row + `}`, true, stored},
		"Nacos 3, missing":  {404, `{"code":20004,"data":"Config not exist"}`, true, Document{}},
		"Nacos 3, failure":  {200, "", false, Document{}},
		"Nacos 2":           {200, row, true, stored},
		"Nacos 2, missing":  {200, "", true, Document{}},
		"Nacos 2, no beta":  {200, `{"code":200,"data":null}`, true, Document{}},
		"Nacos 2, failure":  {200, `{"code":500,"data":null}`, false, Document{}},
		"unknown path":      {404, `{"status":404}`, false, Document{}},
		"the content alone": {200, `{"limit":1}`, false, Document{}},
	} {
		path := "/v3/admin/cs/config"
		if strings.HasPrefix(name, "Nacos 2") {
			path = constant.CONFIG_PATH
		}
		var got Document
		if isAnswer := decodeAnswer(path, tt.status, []byte(tt.body), &got); isAnswer != tt.isAnswer || got != tt.want {
			t.Errorf("%s: got %t, %+v; want %t, %+v", name, isAnswer, got, tt.isAnswer, tt.want)
		}
	}
}
