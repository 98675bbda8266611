package kubedns

import "testing"

func TestKeyOf(t *testing.T) {
	pod := parse("nameserver 10.96.0.10\nsearch shop.svc.k8s.example svc.k8s.example k8s.example\n")
	laptop, order := parse("search example.com\n"), Key{"order", "shop"}
	for host, want := range map[string][2]Key{ // in the pod, and on the laptop
		"order":                           {order},
		"Order.shop":                      {order},
		"order.test":                      {{"order", "test"}},
		"order.shop.svc":                  {order, order},
		"order.shop.svc.k8s.example.":     {order},
		"order.shop.svc.cluster.local":    {{}, order},
		"order.shop.svc.clusterset.local": {},
		"order.shop.example.com":          {},
		"pod-1.order.shop.svc":            {},
		"order.shop.":                     {},
		"order.":                          {},
		"10.96.0.7":                       {{Name: "10.96.0.7"}},
		"fd00::7":                         {{Name: "fd00::7"}},
		"":                                {},
	} {
		if got := [2]Key{pod.KeyOf(host), laptop.KeyOf(host)}; got != want {
			t.Errorf("%q: got %v, want %v", host, got, want)
		}
	}
}
