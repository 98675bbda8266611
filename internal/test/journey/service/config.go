package main

import (
	"encoding/json"
	"fmt"
	"os"

	"github.com/nacos-group/nacos-sdk-go/v2/clients"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/config_client"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/bgconfig"
	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

const configGroup = "DEFAULT_GROUP"

func newConfigClient() (config_client.IConfigClient, error) {
	dir, err := os.MkdirTemp("", "config-")
	if err != nil {
		return nil, err
	}
	param, err := nacos.Config{
		Address: os.Getenv(nacos.EnvAddress), Namespace: os.Getenv("BLUE_GREEN_REGISTRY_NAMESPACE"), LogDir: dir,
		Username: os.Getenv(nacos.EnvUsername), Password: os.Getenv(nacos.EnvPassword),
	}.ClientParam(dir)
	if err != nil {
		return nil, err
	}
	return clients.NewConfigClient(param)
}

// useConsole prints the original document, or replaces it with the argument.
func useConsole(args []string) error {
	client, err := newConfigClient()
	if err != nil {
		return err
	}
	param := vo.ConfigParam{DataId: script.Document, Group: configGroup, Type: "json"}
	if len(args) > 0 {
		param.Content = args[0]
		_, err = client.PublishConfig(param)
		return err
	}
	content, err := client.GetConfig(param)
	if err == nil {
		_, err = os.Stdout.WriteString(content)
	}
	return err
}

func parseSettings(content string) (*script.Settings, error) {
	s := &script.Settings{}
	if err := json.Unmarshal([]byte(content), s); err != nil {
		return nil, fmt.Errorf("%w in %s", err, content) // a careless error, which the SDK must not pass on
	}
	return s, nil
}

func (p *process) applySettings(content string) error {
	s, err := parseSettings(content)
	if err == nil {
		p.settings.Store(s)
	}
	return err
}

// followSettings reads the document as the role says.
func (p *process) followSettings() error {
	if p.Reader == "" {
		return nil
	}
	if p.Reader == script.Wraps {
		return p.listenToSettings()
	}
	doc, err := bgconfig.Open(p.app, configGroup, script.Document)
	if err != nil {
		return err
	}
	if p.Reader == script.ReadsOnce {
		return p.applySettings(doc.Content())
	}
	return doc.Reload(p.applySettings)
}

func (p *process) listenToSettings() error {
	client, err := newConfigClient()
	if err != nil {
		return err
	}
	client = bgconfig.Wrap(p.app, client, bgconfig.WithReload(func(_, _, content string) error {
		_, err := parseSettings(content)
		return err
	}))
	param := vo.ConfigParam{DataId: script.Document, Group: configGroup, OnChange: func(_, _, _, content string) { _ = p.applySettings(content) }}
	content, err := client.GetConfig(param)
	if err == nil {
		err = p.applySettings(content)
	}
	if err != nil {
		return err
	}
	return client.ListenConfig(param)
}

// settingsName returns what follows the version in the answers of the process.
func (p *process) settingsName() string {
	if s := p.settings.Load(); s != nil {
		return s.Name
	}
	return ""
}
