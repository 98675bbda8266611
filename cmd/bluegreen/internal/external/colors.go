package external

import (
	"fmt"
	"net/netip"
	"strings"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/registry/guard"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ColorFlags determines the colour of instances without the SDK.
type ColorFlags struct {
	ColorSource string   // the value of --color-by
	Blue, Green []string // addresses and ranges
}

// addressRange is an address or a network that belongs to a colour.
type addressRange struct {
	network netip.Prefix
	port    int // 0: any
	color   sdk.Color
}

// Parse returns a function that returns the colour of an instance. The function is nil if the instances register
// their colour themselves, see [guard.Config].
func (f *ColorFlags) Parse() (func(guard.Instance) sdk.Color, error) {
	listed := len(f.Blue)+len(f.Green) > 0
	switch {
	case f.ColorSource == "" && !listed:
		return nil, nil
	case f.ColorSource != "" && listed:
		return nil, exit.Usagef("--color-by cannot be combined with --blue or --green")
	case f.ColorSource == "metadata:"+registry.KeyColor:
		return nil, nil
	case f.ColorSource != "":
		key, found := strings.CutPrefix(f.ColorSource, "metadata:")
		if !found || key == "" {
			return nil, exit.Usagef("--color-by %q: want metadata:KEY", f.ColorSource)
		}
		return func(i guard.Instance) sdk.Color {
			color, _ := sdk.ParseColor(i.Metadata[key]) // an invalid colour is neutral
			return color
		}, nil
	}
	var ranges []addressRange
	for color, list := range map[sdk.Color][]string{sdk.Blue: f.Blue, sdk.Green: f.Green} {
		for _, text := range list {
			p, err := parseAddressRange(text)
			if err != nil {
				return nil, exit.Usagef("--%s %q: %v", color, text, err)
			}
			p.color = color
			for _, other := range ranges {
				if other.network == p.network && other.port == p.port && other.color != color {
					return nil, exit.Usagef("address %q is both blue and green", text)
				}
			}
			ranges = append(ranges, p)
		}
	}
	return func(i guard.Instance) sdk.Color { return colorOfInstance(ranges, i) }, nil
}

// parseAddressRange parses an IP address, ip:port or a CIDR.
func parseAddressRange(text string) (addressRange, error) {
	if network, err := netip.ParsePrefix(text); err == nil {
		return addressRange{network: network.Masked()}, nil
	}
	if ip, err := netip.ParseAddr(text); err == nil {
		return addressRange{network: netip.PrefixFrom(ip, ip.BitLen())}, nil
	}
	ap, err := netip.ParseAddrPort(text)
	if err != nil || ap.Port() == 0 {
		return addressRange{}, fmt.Errorf("want ip, ip:port or CIDR")
	}
	return addressRange{network: netip.PrefixFrom(ap.Addr(), ap.Addr().BitLen()), port: int(ap.Port())}, nil
}

// colorOfInstance returns the colour of the most specific range that contains the instance.
func colorOfInstance(ranges []addressRange, i guard.Instance) sdk.Color {
	ip, err := netip.ParseAddr(i.IP)
	if err != nil {
		return sdk.Neutral
	}
	color, best := sdk.Neutral, -1
	for _, p := range ranges {
		exact := 2 * p.network.Bits()
		if p.port != 0 {
			exact++
		}
		if exact > best && p.network.Contains(ip) && (p.port == 0 || p.port == i.Port) {
			color, best = p.color, exact
		}
	}
	return color
}

// IsIPOrCIDR reports whether text is an IP address or a CIDR range, without a port.
func IsIPOrCIDR(text string) bool {
	r, err := parseAddressRange(text)
	return err == nil && r.port == 0
}
