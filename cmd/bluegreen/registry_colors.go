package main

import (
	"fmt"
	"net/netip"
	"strings"

	"github.com/bluegreen-go/bluegreen/registry/guard"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// colorFlags determines the colour of instances without the SDK.
type colorFlags struct {
	by          string
	blue, green []string
}

// place is an address or a network that belongs to a colour.
type place struct {
	network netip.Prefix
	port    int // 0: any
	color   sdk.Color
}

// parse returns a function that returns the colour of an instance.
func (f *colorFlags) parse() (func(guard.Instance) sdk.Color, error) {
	listed := len(f.blue)+len(f.green) > 0
	switch {
	case f.by == "" && !listed:
		return nil, usagef("which half is an instance in? want --color-by, or --blue and --green")
	case f.by != "" && listed:
		return nil, usagef("--color-by and --blue or --green exclude each other")
	case f.by != "":
		key, found := strings.CutPrefix(f.by, "metadata:")
		if !found || key == "" {
			return nil, usagef("--color-by %q: want metadata:KEY", f.by)
		}
		return func(i guard.Instance) sdk.Color {
			color, _ := sdk.ParseColor(i.Metadata[key]) // an invalid colour is neutral
			return color
		}, nil
	}
	var places []place
	for color, list := range map[sdk.Color][]string{sdk.Blue: f.blue, sdk.Green: f.green} {
		for _, text := range list {
			p, err := parsePlace(text)
			if err != nil {
				return nil, usagef("--%s %q: %v", color, text, err)
			}
			p.color = color
			for _, other := range places {
				if other.network == p.network && other.port == p.port && other.color != color {
					return nil, usagef("%q is both blue and green", text)
				}
			}
			places = append(places, p)
		}
	}
	return func(i guard.Instance) sdk.Color { return colorAt(places, i) }, nil
}

// parsePlace parses an IP address, ip:port or a CIDR.
func parsePlace(text string) (place, error) {
	if network, err := netip.ParsePrefix(text); err == nil {
		return place{network: network.Masked()}, nil
	}
	if ip, err := netip.ParseAddr(text); err == nil {
		return place{network: netip.PrefixFrom(ip, ip.BitLen())}, nil
	}
	ap, err := netip.ParseAddrPort(text)
	if err != nil || ap.Port() == 0 {
		return place{}, fmt.Errorf("want ip, ip:port or CIDR")
	}
	return place{network: netip.PrefixFrom(ap.Addr(), ap.Addr().BitLen()), port: int(ap.Port())}, nil
}

// colorAt returns the colour of the most specific place that contains the instance.
func colorAt(places []place, i guard.Instance) sdk.Color {
	ip, err := netip.ParseAddr(i.IP)
	if err != nil {
		return sdk.Neutral
	}
	color, best := sdk.Neutral, -1
	for _, p := range places {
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
