package clientid_test

import (
	"slices"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/mq/internal/clientid"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

func TestProcessIsParsedFromClientID(t *testing.T) {
	tests := []struct {
		id   string
		want sdk.Caller
		ok   bool
	}{
		{"10.0.0.1@" + clientid.New(sdk.Identity{Color: sdk.Blue, Host: "node-7.a@b", PID: 3}).Next(), sdk.Caller{Color: sdk.Blue}, true},
		{"10.0.0.1@" + clientid.New(sdk.Identity{Color: sdk.Green}).Next() + "@unit", sdk.Caller{Color: sdk.Green}, true},
		{"@" + clientid.New(sdk.Identity{Host: "ümläut"}).Next(), sdk.Caller{}, true},
		{"10.0.0.1@" + clientid.New(sdk.Identity{Lane: "f-1_b", Host: "node"}).Next(), sdk.Caller{Lane: "f-1_b"}, true},
		{"10.0.0.1@bg1-lane.-a-1-00-1", sdk.Caller{}, false},
		{"10.0.0.1@4711", sdk.Caller{}, false},
		{"10.0.0.1@bg1-red-a-1-00-1", sdk.Caller{}, false},
		{"10.0.0.1@bg1-blue-a-1-00", sdk.Caller{}, false},
		{"10.0.0.1@bg2-blue-a-1-00-1", sdk.Caller{}, false},
		{"10.0.0.1@bg1--a-1-00-1", sdk.Caller{}, false},
		{"", sdk.Caller{}, false},
	}
	var ids []string
	for _, tt := range tests {
		ids = append(ids, tt.id)
		if p, ok := clientid.Parse(tt.id); p != tt.want || ok != tt.ok {
			t.Errorf("%q: %+v, %t; want %+v, %t", tt.id, p, ok, tt.want, tt.ok)
		}
	}
	if own, foreign := clientid.ParseAll(ids); !slices.Equal(own, []sdk.Caller{{Color: sdk.Blue}, {Color: sdk.Green}, {}, {Lane: "f-1_b"}}) || foreign != 7 {
		t.Errorf("members %+v and %d strangers", own, foreign)
	}
}

func TestInstancesAreRecognized(t *testing.T) {
	names := clientid.New(sdk.Identity{})
	if a, b := names.Next(), names.Next(); a == b {
		t.Errorf("instances %q and %q", a, b)
	}
}
