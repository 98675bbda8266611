package address

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/property"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

func TestParseHostPorts(t *testing.T) {
	for text, want := range map[string]string{
		"127.0.0.1:9876":              "127.0.0.1:9876",
		"10.0.0.1:9876;10.0.0.2:9876": "10.0.0.1:9876 10.0.0.2:9876",
		" a , b:1,\n":                 "a:9876 b:1",
		"http://a:9876/":              "a:9876",
		"http://a:8848/nacos/#/login": "a:8848",
		"[::1]:9876;::2;[::3]":        "[::1]:9876 [::2]:9876 [::3]:9876",
		"":                            "",
		"a:99999":                     `"a:99999" has an invalid port (the range is 1 to 65535): want host:port, such as 10.0.0.1:8848`,
		"a:":                          `"a:" has no port after the colon: want host:port, such as 10.0.0.1:8848`,
		":9876":                       `":9876" is not a valid address: want host:port, such as 10.0.0.1:8848`,
		"a/b":                         `"a/b" is not a valid address: want host:port, such as 10.0.0.1:8848`,
		"a b":                         `"a b" is not a valid address: want host:port, such as 10.0.0.1:8848`,
		"ftp://a":                     `"ftp://a" has the unknown scheme "ftp": want host:port, such as 10.0.0.1:8848`,
	} {
		all, err := HostPorts(text, 9876)
		got := strings.Join(all, " ")
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}

// TestAddressRoundTripsThroughString: parsing a printed address returns the same address.
func TestAddressRoundTripsThroughString(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		var want []Address
		var texts []string
		for range rapid.IntRange(1, 4).Draw(t, "servers") {
			a := Address{Host: rapid.SampledFrom([]string{"a", "nacos-0.nacos", "10.0.0.1", "::1", "fe80::2"}).Draw(t, "host"), Port: rapid.Uint16().Draw(t, "port")}
			want, texts = append(want, a), append(texts, a.String())
		}
		text := strings.Join(texts, rapid.SampledFrom([]string{",", ";", ", ", "\n"}).Draw(t, "separator"))
		if got, err := List(text); err != nil || !slices.Equal(got, want) {
			t.Fatalf("%q: got %s, %v, want %s", text, fmt.Sprint(got), err, fmt.Sprint(want))
		}
	})
}
