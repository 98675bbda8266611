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
		Open:  func() (*naming.Client, error) { return naming.Open(servers, n.cfg.client(filepath.Join(n.dir, name))) },
		Close: (*naming.Client).Close, Closed: ErrClosed,
	}
}
