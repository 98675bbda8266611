package readme

import (
	"github.com/nacos-group/nacos-sdk-go/v2/clients/config_client"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/bgconfig"
)

// WrapConfigClient is a service that reads its configuration with nacos-sdk-go.
func WrapConfigClient(app *bluegreen.App, configs config_client.IConfigClient, check func(group, dataID, content string) error) config_client.IConfigClient {
	// snippet: config wrap
	configs = bgconfig.Wrap(app, configs, bgconfig.WithReload(check))
	// end snippet
	return configs
}

// OpenConfig is a service that reads its configuration with another library.
func OpenConfig(app *bluegreen.App, load func(content string) error) error {
	// snippet: config open
	doc, err := bgconfig.Open(app, "DEFAULT_GROUP", "shop.json")
	if err != nil {
		return err
	}
	err = doc.Reload(load) // or read doc.Content() once
	// end snippet
	return err
}
