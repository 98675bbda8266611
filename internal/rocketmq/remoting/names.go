package remoting

import (
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/input/address"
)

// nameServerPort is the default port of name servers.
const nameServerPort = 9876

// ParseNameServers returns the addresses of name servers as host:port. Each text may contain
// several addresses, as NAMESRV_ADDR does. At least one address is required.
func ParseNameServers(texts ...string) ([]string, error) {
	all, err := address.HostPorts(strings.Join(texts, ";"), nameServerPort)
	if err == nil && len(all) == 0 {
		err = textNoAddress.NewError()
	}
	return all, err
}
