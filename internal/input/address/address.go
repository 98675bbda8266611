// Package address parses server addresses in the forms that operators and other tools write: with
// a scheme, a trailing slash or white space. A text may contain several addresses, separated by
// commas, semicolons or line feeds.
package address

import (
	"net"
	"net/netip"
	"net/url"
	"strconv"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

// Address is the address of one server.
type Address struct {
	Scheme string // http or https; empty if missing in the text, or for nacos
	Host   string // without brackets
	Port   uint16 // 0 if missing in the text
	Path   string // such as /nacos; empty if missing in the text
}

const expectedFormat = "host:port, such as 10.0.0.1:8848"

// parse parses one address.
func parse(text string) (Address, error) {
	refuse := func(cause string) (Address, error) {
		return Address{}, &value.Error{Value: text, Cause: cause, Want: expectedFormat}
	}
	if before, _, found := strings.Cut(text, "?"); found && !strings.Contains(before, "#") {
		text = before + "?…" // a parameter may be a password
		return refuse("has parameters, which this setting does not accept")
	}
	a, rest := Address{}, strings.TrimSpace(text)
	if scheme, after, found := strings.Cut(rest, "://"); found {
		if a.Scheme = strings.ToLower(scheme); a.Scheme != "http" && a.Scheme != "https" && a.Scheme != "nacos" {
			return refuse("has the unknown scheme " + strconv.Quote(scheme))
		}
		rest = after
		if a.Scheme == "nacos" { // the form that dubbo uses
			a.Scheme = ""
		}
	}
	rest, _, _ = strings.Cut(rest, "#") // a URL copied from a browser may have a fragment
	rest, a.Path, _ = strings.Cut(rest, "/")
	if a.Path = strings.Trim(a.Path, "/"); a.Path != "" {
		if !strings.Contains(text, "://") {
			return refuse("is not a valid address")
		}
		a.Path = "/" + a.Path
	}
	if ip, err := netip.ParseAddr(strings.Trim(rest, "[]")); err == nil {
		a.Host = ip.String()
		return a, nil
	}
	host, port, err := net.SplitHostPort(rest)
	if err != nil {
		host, port = rest, ""
	}
	if port != "" {
		n, err := strconv.ParseUint(port, 10, 16)
		if err != nil || n == 0 {
			return refuse("has an invalid port (the range is 1 to 65535)")
		}
		a.Port = uint16(n)
	} else if strings.HasSuffix(rest, ":") {
		return refuse("has no port after the colon")
	}
	if u, err := url.Parse("//" + net.JoinHostPort(host, "1")); err != nil || host == "" || u.Hostname() != host || strings.ContainsAny(host, " ,;@?") {
		return refuse("is not a valid address")
	}
	a.Host = host
	return a, nil
}

// String returns the address without scheme and path. It contains the port only if the text did.
func (a Address) String() string {
	if a.Port > 0 {
		return a.HostPort(0)
	}
	if strings.Contains(a.Host, ":") {
		return "[" + a.Host + "]"
	}
	return a.Host
}

// HostPort returns the address in the form that clients dial. port is the default port.
func (a Address) HostPort(port uint16) string {
	if a.Port > 0 {
		port = a.Port
	}
	return net.JoinHostPort(a.Host, strconv.Itoa(int(port)))
}

// List parses several addresses. An empty text contains none.
func List(text string) ([]Address, error) {
	var all []Address
	for _, item := range value.Split(text, ",，、;；\n\r") {
		a, err := parse(item)
		if err != nil {
			return nil, err
		}
		all = append(all, a)
	}
	return all, nil
}

// HostPorts parses several addresses and returns them in the form that clients dial. port is the
// default port.
func HostPorts(text string, port uint16) ([]string, error) {
	all, err := List(text)
	if err != nil {
		return nil, err
	}
	dialled := make([]string, len(all))
	for i, a := range all {
		dialled[i] = a.HostPort(port)
	}
	return dialled, nil
}
