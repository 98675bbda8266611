package rpc

import (
	"strings"
	"testing"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/global"
)

// referenceURL returns the URL with which a reference to the interface reaches its registry.
func referenceURL(iface, registry string, file map[string]*global.ReferenceConfig) *common.URL {
	url := common.NewURLWithOptions(common.WithParamsValue(constant.RegistryIdKey, registry))
	url.SubURL = common.NewURLWithOptions(common.WithParamsValue(constant.InterfaceKey, iface),
		common.WithAttribute(constant.ConsumerConfigKey, &global.ConsumerConfig{References: file}))
	return url
}

func TestSearchHasOnlyTheFirstReference(t *testing.T) {
	registryOf := map[string]string{"Order": "own", "Stock": "own", "User": "shared", "Wallet": "bank"}
	file := map[string]*global.ReferenceConfig{"Direct": {URL: "tri://a:1"}}
	for name, registry := range registryOf {
		file[name] = &global.ReferenceConfig{InterfaceName: name, RegistryIDs: []string{registry}}
	}
	for _, c := range []struct {
		references string
		file       map[string]*global.ReferenceConfig
		want, due  string
	}{
		{"User Order", nil, "shared", "User"},
		{"Order User", nil, "own", "Order"},
		{"User Order Wallet", file, "own", "Order"},
		{"Stock User Order", file, "own", "Stock"},
		{"Wallet User", file, "shared", ""},
		{"User Wallet", file, "shared", ""},
	} {
		var s rulesSearch
		var due string
		for name := range strings.FieldsSeq(c.references) {
			if s.addReference(referenceURL(name, registryOf[name], c.file)) {
				due += name
			}
		}
		if got := s.registries(); len(got) != 1 || got[0].id != c.want || due != c.due {
			t.Errorf("%s, with a file %t: got %v, due at %q; want %s, due at %q", c.references, c.file != nil, got, due, c.want, c.due)
		}
	}
}
