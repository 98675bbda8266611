package external

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/registry/guard"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestInstanceColorFromAddress(t *testing.T) {
	f := ColorFlags{Blue: []string{"10.1.0.0/16", "10.2.0.5:20880", "fd00::1"}, Green: []string{"0.0.0.0/0", "10.1.7.7", "10.2.0.5"}}
	colorOf, err := f.Parse()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		ip   string
		port int
		want sdk.Color
	}{
		{"10.1.0.1", 1, sdk.Blue}, {"10.1.7.7", 1, sdk.Green}, {"10.3.0.1", 1, sdk.Green},
		{"10.2.0.5", 20880, sdk.Blue}, {"10.2.0.5", 20881, sdk.Green},
		{"fd00::1", 1, sdk.Blue}, {"fd00::2", 1, sdk.Neutral}, {"not-an-ip", 1, sdk.Neutral},
	} {
		if got := colorOf(guard.Instance{IP: c.ip, Port: c.port}); got != c.want {
			t.Errorf("%s:%d is %s, want %s", c.ip, c.port, got, c.want)
		}
	}
	by, err := (&ColorFlags{ColorSource: "metadata:zone"}).Parse()
	if err != nil {
		t.Fatal(err)
	}
	for value, want := range map[string]sdk.Color{"blue": sdk.Blue, "GREEN": sdk.Green, "": sdk.Neutral, "red": sdk.Neutral} {
		if got := by(guard.Instance{Metadata: map[string]string{"zone": value}}); got != want {
			t.Errorf("zone %q is %s, want %s", value, got, want)
		}
	}
}

func TestInstancesRegisterTheirColorByDefault(t *testing.T) {
	for _, f := range []ColorFlags{{}, {ColorSource: "metadata:bg.color"}} {
		if colorOf, err := f.Parse(); colorOf != nil || err != nil {
			t.Errorf("%+v: got a function or the error %v, want neither", f, err)
		}
	}
}
