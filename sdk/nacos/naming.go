package nacos

import (
	"path/filepath"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/internal/nacos/attempt"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
)

// newNaming returns a connection to the registry. It is made on first use and keeps its files in
// a directory with the name.
func (n *Nacos) newNaming(name string, servers []constant.ServerConfig) *attempt.Lazy[*naming.Client] {
	return &attempt.Lazy[*naming.Client]{
		Open: func() (*naming.Client, error) {
			c, err := naming.Open(servers, n.cfg.clientConfig(filepath.Join(n.dir, name)))
			if err == nil {
				c.ReconnectOnlyWhenPeerConnected(n.isReachable)
			}
			return c, err
		},
		Close: (*naming.Client).Close, ClosedErr: ErrClosed,
	}
}

// isReachable reports false while the connection for the rules tries to reconnect.
func (n *Nacos) isReachable() bool {
	client, exists := n.configClient.GetIfReady()
	return !exists || client.IsConnected()
}
