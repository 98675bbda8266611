// Package presence lets a caller ask a provider directly whether it still serves, after the registry has stopped
// listing it. It works for all protocols, because it has a TCP port of its own.
//
// A provider publishes the port and a random token with its instances. A caller connects and sends the token. Only the
// process that has drawn the token answers, so another process at the same address cannot stand in for it. The provider
// then sends a heartbeat each second, for as long as it wants calls and cannot reach the registry. Otherwise it closes
// the connection.
//
// A provider costs one listener and its goroutine. A caller connects once to each service, to test the network.
// Apart from that, there are connections only while instances are missing.
package presence

import (
	"net"
	"strconv"
	"strings"
	"time"
)

// MetadataKey is the key of an instance's metadata that has the port and the token.
const MetadataKey = "bg.presence"

// Section is the name of the section of a report that lists the colours which a caller reaches although the registry
// has lost them. Its value is a list of texts such as "stock/green".
const Section = "unlisted"

// FailingSection is like [Section], for the colours that the caller avoids because nearly all calls to them fail. A
// colour is in only one of both, so a reader that knows only [Section] takes a failing colour for down.
const FailingSection = "unlisted failing"

// UnreachableSection is the name of the section of a report that maps services to a port which the caller cannot reach.
const UnreachableSection = "presence unreachable"

// The protocol. Processes of different versions use it, so it must not change.
const (
	requestPrefix = "bluegreen presence " // the token and a line feed follow
	greeting      = "bluegreen here\n"
	heartbeat     = '.'

	heartbeatInterval = time.Second
	maxTokenLength    = 32
)

// MaxCheckTime is how long [Provider.HasLostRegistry] may block.
const MaxCheckTime = time.Second

// Endpoint is where and how a caller asks one provider.
type Endpoint struct{ address, token string }

// Address returns the host and the port.
func (e Endpoint) Address() string { return e.address }

func formatMetadata(port int, token string) string { return strconv.Itoa(port) + "-" + token }

// EndpointOf returns the endpoint of an instance. ok is false if the metadata name none, as with a guard.
func EndpointOf(ip string, metadata map[string]string) (e Endpoint, ok bool) {
	port, token, _ := strings.Cut(metadata[MetadataKey], "-")
	if _, err := strconv.ParseUint(port, 10, 16); err != nil || !isToken(token) {
		return Endpoint{}, false
	}
	return Endpoint{net.JoinHostPort(ip, port), token}, true
}

// isToken accepts only letters and digits, so that the registry cannot make a caller send other text to a port.
func isToken(s string) bool {
	isOther := func(r rune) bool { return (r < 'A' || r > 'Z') && (r < '0' || r > '9') }
	return s != "" && len(s) <= maxTokenLength && !strings.ContainsFunc(s, isOther)
}
