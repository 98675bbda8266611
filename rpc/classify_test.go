package rpc

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/internal/registry/route/view"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// urlOf returns a URL with parameters from "key=value" words.
func urlOf(words string) *common.URL {
	url := common.NewURLWithOptions(common.WithIp("10.0.0.1"), common.WithPort("20880"))
	for word := range strings.FieldsSeq(words) {
		k, v, _ := strings.Cut(word, "=")
		url.SetParam(k, v)
	}
	return url
}

// consumer returns the caller's own URL, which dubbo-go merges into the URLs of providers.
func consumer() *common.URL { return urlOf("interface=x.order application=gateway side=consumer") }

// TestClassifier classifies the instances in the lists of a caller called gateway.
func TestClassifier(t *testing.T) {
	at := func(app string, port uint64, words string) func(*classifier) {
		return func(w *classifier) {
			meta := map[string]string{}
			for word := range strings.FieldsSeq(words) {
				k, v, _ := strings.Cut(word, "=")
				meta[k] = v
			}
			w.recordInstances(app, []model.Instance{{Ip: "10.0.0.1", Port: port, Metadata: meta}})
		}
	}
	for _, c := range []struct {
		name, provider, directory string
		learn                     []func(*classifier)
		want                      view.Class
	}{
		{name: "our keys", provider: "bg.service=order bg.color=blue application=other", want: view.Class{Service: "order", Color: sdk.Blue}},
		{name: "our keys, capital letters", provider: "bg.service=order bg.color=BLUE", want: view.Class{Service: "order", Color: sdk.Blue}},
		{name: "without a colour", provider: "bg.service=order", want: view.Class{Service: "order"}},
		{name: "an invalid colour", provider: "bg.service=order bg.color=purple", want: view.Class{Service: "order"}},
		{name: "a later version of the keys", provider: "bg.service=order bg.color=green bg.proto=9", want: view.Class{Service: "order", Color: sdk.Green}},
		{name: "a version that is none", provider: "bg.service=order bg.color=green bg.proto=x", want: view.Class{Service: "order", Color: sdk.Green}},
		{name: "without keys", provider: "application=order", want: view.Class{Service: "order"}},
		{name: "a colour, but no service", provider: "application=order bg.color=blue", want: view.Class{Service: "order", Color: sdk.Blue}},
		{name: "without an application", provider: "side=provider", want: view.Class{}},
		{name: "application mode, without keys", directory: constant.ServiceRegistryProtocol, provider: "side=provider",
			learn: []func(*classifier){at("order", 20880, "")}, want: view.Class{Service: "order"}},
		{name: "application mode, coloured from outside", directory: constant.ServiceRegistryProtocol, provider: "side=provider",
			learn: []func(*classifier){at("order", 20880, "bg.color=blue")}, want: view.Class{Service: "order", Color: sdk.Blue}},
		{name: "application mode, named and coloured from outside", directory: constant.ServiceRegistryProtocol, provider: "side=provider",
			learn: []func(*classifier){at("orders", 20880, "bg.color=green bg.service=order")}, want: view.Class{Service: "order", Color: sdk.Green}},
		{name: "application mode, coloured from outside, then no more", directory: constant.ServiceRegistryProtocol, provider: "side=provider",
			learn: []func(*classifier){at("order", 20880, "bg.color=blue"), at("order", 20880, "")}, want: view.Class{Service: "order"}},
		{name: "application mode, our keys come first", directory: constant.ServiceRegistryProtocol, provider: "bg.service=order bg.color=green",
			learn: []func(*classifier){at("order", 20880, "bg.color=blue")}, want: view.Class{Service: "order", Color: sdk.Green}},
		{name: "application mode, another protocol's port", directory: constant.ServiceRegistryProtocol, provider: "side=provider",
			learn: []func(*classifier){at("order", 1, `dubbo.endpoints=[{"port":20880,"protocol":"tri"}]`)}, want: view.Class{Service: "order"}},
		{name: "application mode, not listed", directory: constant.ServiceRegistryProtocol, provider: "side=provider", want: view.Class{}},
		{name: "application mode, an address of two", directory: constant.ServiceRegistryProtocol, provider: "side=provider",
			learn: []func(*classifier){at("order", 20880, ""), at("stock", 20880, "")}, want: view.Class{}},
		{name: "application mode, an address of two, coloured from outside", directory: constant.ServiceRegistryProtocol, provider: "side=provider",
			learn: []func(*classifier){at("order", 20880, "bg.color=blue"), at("stock", 20880, "bg.color=green")}, want: view.Class{}},
		{name: "application mode, an address of two, one named", directory: constant.ServiceRegistryProtocol, provider: "application=stock",
			learn: []func(*classifier){at("order", 20880, ""), at("stock", 20880, "")}, want: view.Class{Service: "stock"}},
		{name: "application mode, an address that was another's", directory: constant.ServiceRegistryProtocol, provider: "side=provider",
			learn: []func(*classifier){at("order", 20880, ""), at("order", 1, ""), at("stock", 20880, "")}, want: view.Class{Service: "stock"}},
		{name: "a fixed address", provider: "peer=true application=order", want: view.Class{}},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := &classifier{}
			for _, learn := range c.learn {
				learn(w)
			}
			// In interface mode, a record passes through Nacos and the naming client and becomes a
			// URL.
			raw := urlOf(c.provider)
			meta := map[string]string{}
			raw.RangeParams(func(k, v string) bool { meta[k] = v; return true })
			if c.directory == "" {
				for k, v := range w.recordInstances("providers:x.order::", []model.Instance{{Metadata: meta}})[0].Metadata {
					raw.SetParam(k, v)
				}
			}
			if got := meta[noApplicationMetadataKey]; got != "" {
				t.Errorf("the registry's own record was changed: %v", meta)
			}
			classify := w.classifyFuncForDirectory(&common.URL{}, slog.New(slog.DiscardHandler))
			if c.directory != "" {
				classify = w.classifyFuncForDirectory(common.NewURLWithOptions(common.WithProtocol(c.directory)), slog.New(slog.DiscardHandler))
			}
			if got := classify(&instance{url: raw.MergeURL(consumer())}); got != c.want {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
		})
	}
}

func TestClassifierWarnsOnce(t *testing.T) {
	var log bytes.Buffer
	w := &classifier{}
	classify := w.classifyFuncForDirectory(&common.URL{}, slog.New(slog.NewTextHandler(&log, nil)))
	for range 3 {
		for _, words := range []string{"bg.service=order bg.color=purple", "bg.service=order bg.color=blue bg.proto=2", "bg.service=order bg.color=blue bg.proto=1"} {
			classify(&instance{url: urlOf(words)})
		}
	}
	for _, want := range []string{"color=purple", "proto=2"} {
		if n := strings.Count(log.String(), want); n != 1 {
			t.Errorf("%q was logged %d times, want once:\n%s", want, n, log.String())
		}
	}
	if n := strings.Count(log.String(), "\n"); n != 2 {
		t.Errorf("%d lines, want 2:\n%s", n, log.String())
	}
}
