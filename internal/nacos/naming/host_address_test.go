package naming

import (
	"net"
	"testing"
)

func TestSelectAddress(t *testing.T) {
	const linked = net.FlagUp | net.FlagRunning
	addresses := map[string]string{"down": "192.0.2.1", "local": "fe80::1", "unplugged": "192.0.2.2", "docker0": "192.0.2.3", "six": "fd00::5", "four": "192.0.2.4", "later": "192.0.2.5"}
	var interfaces []net.Interface
	for _, step := range []struct {
		name  string
		flags net.Flags
		want  string
	}{
		{"down", 0, "127.0.0.1"}, {"local", linked, "127.0.0.1"}, {"unplugged", net.FlagUp, "192.0.2.2"},
		{"docker0", linked, "192.0.2.3"}, {"six", linked, "fd00::5"}, {"four", linked, "192.0.2.4"}, {"later", linked, "192.0.2.4"},
	} {
		interfaces = append(interfaces, net.Interface{Name: step.name, Flags: step.flags})
		got := selectAddress(interfaces, func(in *net.Interface) ([]net.Addr, error) {
			return []net.Addr{&net.IPNet{IP: net.ParseIP(addresses[in.Name])}}, nil
		})
		if got != step.want {
			t.Errorf("with %s: got %s, want %s", step.name, got, step.want)
		}
	}
}
