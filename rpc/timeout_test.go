package rpc

import (
	"testing"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common"
)

func TestLongestTimeout(t *testing.T) {
	for query, want := range map[string]time.Duration{
		"retries=2":                         0,
		"timeout=5s":                        5 * time.Second,
		"timeout=7000":                      7 * time.Second,
		"timeout=soon":                      0,
		"timeout=5s&methods.Pay.timeout=9s": 9 * time.Second,
		"timeout=5s&registry.timeout=9s":    5 * time.Second,
	} {
		url, err := common.NewURL("tri://127.0.0.1:1/x.order?" + query)
		if err != nil {
			t.Fatal(err)
		}
		if got := longestTimeout(url); got != want {
			t.Errorf("%s: got %v, want %v", query, got, want)
		}
	}
}
