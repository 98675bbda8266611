package address

import (
	"strings"
	"testing"
)

func TestCutParameters(t *testing.T) {
	for _, c := range []struct {
		text, addresses string
		want            Parameters
	}{
		{"a:8848,b:8848", "a:8848,b:8848", Parameters{}},
		{"nacos://a:8848?namespace=live&username=ops&password=p%+#=;,", "nacos://a:8848", Parameters{Namespace: "live", Username: "ops", Password: "p%+#=;,"}},
		{"nacos://ops:p@ss@a:8848?backup=b:8848,c:8848&group=G&timeout=5", "nacos://a:8848,b:8848,c:8848", Parameters{Username: "ops", Password: "p@ss"}},
		{"nacos://a?accessKey=k&secretKey=s&contextPath=/n", "nacos://a", Parameters{AccessKey: "k", SecretKey: "s", ContextPath: "/n"}},
		{"http://a:8848/nacos/#/list?namespace=seen", "http://a:8848/nacos/#/list", Parameters{}},
	} {
		if addresses, got, err := CutParameters(c.text); addresses != c.addresses || got != c.want || err != nil {
			t.Errorf("%s: got %q, %+v, %v; want %q, %+v", c.text, addresses, got, err, c.addresses, c.want)
		}
	}
}

func TestErrorsAboutParametersHaveNoValues(t *testing.T) {
	_, _, misspelled := CutParameters("nacos://a:8848?password=pw1&namespce=live")
	_, unsupported := parse("nacos://a:8848?password=pw1")
	for want, err := range map[string]error{"did you mean namespace?": misspelled, "has parameters": unsupported} {
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "pw1") {
			t.Errorf("got %v, want %q and no password", err, want)
		}
	}
}
