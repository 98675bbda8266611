package naming_test

import (
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/test/tempdir"
)

// The library keeps the subscriptions that a reconnect repeats. A version with the same fields can have other rules
// for their removal, which no check of the shape detects.
func TestEndedAndRefusedSubscriptionsAreForgotten(t *testing.T) {
	dev, dir := devstack.RunT(t), tempdir.New(t)
	c, err := naming.Open([]constant.ServerConfig{dev.ServerConfig()}, constant.ClientConfig{TimeoutMs: 5000, CacheDir: dir, LogDir: dir, NotLoadCacheAtStart: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	proxy, ok := c.Proxy.(interface {
		IsSubscribed(service, group, clusters string) bool
	})
	if !ok {
		t.Fatalf("got the proxy %T, want one with IsSubscribed", c.Proxy)
	}
	isSubscribed := func(service string) bool { return proxy.IsSubscribed(service, "G", "") }
	if _, err := c.Subscribe("order", "G", ""); err != nil || !isSubscribed("order") {
		t.Fatalf("Subscribe: got no subscription and the error %v, want a subscription", err)
	}
	if err := c.Unsubscribe("order", "G", ""); err != nil || isSubscribed("order") {
		t.Errorf("Unsubscribe: got the error %v and IsSubscribed %t, want neither", err, isSubscribed("order"))
	}
	dev.Control("", func(devstack.Request) (bool, error) { return false, devstack.ErrForbidden })
	if _, err := c.Subscribe("stock", "G", ""); err == nil || isSubscribed("stock") {
		t.Errorf("a refused Subscribe: got the error %v and IsSubscribed %t, want only an error", err, isSubscribed("stock"))
	}
}
