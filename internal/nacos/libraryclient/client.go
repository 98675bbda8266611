// Package libraryclient opens a client with the interface of nacos-sdk-go's naming client, and owns its files.
package libraryclient

import (
	"errors"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/common/logger"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
)

// NewNaming creates the client. Only tests replace it, before any use.
var NewNaming = func(p vo.NacosClientParam) (naming_client.INamingClient, error) {
	if err := logger.InitLogger(logger.BuildLoggerConfig(*p.ClientConfig)); err != nil { // keeps an existing logger
		return nil, err
	}
	return naming.OpenCaching(p.ServerConfigs, *p.ClientConfig), nil
}

// Client is a client from [naming.OpenCaching], with a temporary directory of its own for its files.
type Client struct {
	Client naming_client.INamingClient
	Param  vo.NacosClientParam // the settings that created Client
	dir    string
}

// Open creates a directory in parentDir, or in the default temporary directory if that
// is "", and a client with the settings that paramFor returns for the new directory.
func Open(parentDir string, paramFor func(dir string) (vo.NacosClientParam, error)) (*Client, error) {
	dir, _ := naming.MakeCacheDir(parentDir, "bluegreen-naming-") // the client also works without its files
	c := &Client{dir: dir}
	var err error
	if c.Param, err = paramFor(dir); err == nil {
		c.Client, err = NewNaming(c.Param)
	}
	if err != nil {
		return nil, errors.Join(textRegistryUnreachable.NewError(err), naming.RemoveAll(dir))
	}
	return c, nil
}

// Close closes the client and removes its directory.
func (c *Client) Close() error {
	c.Client.CloseClient()
	return naming.RemoveAll(c.dir)
}
