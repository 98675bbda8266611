package world

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/bluegreen-go/bluegreen/bgconfig"
)

const configPrefix = "version: "

var configKey = key{"DEFAULT_GROUP", "shop.yaml"}

// configuration is a document that all services of the channel reload. It names the version that it belongs to.
type configuration struct{ world *world }

func newConfiguration(w *world) workload {
	withLock(&w.nacos.mu, func() { w.nacos.store(configKey, configPrefix+oldVersion) })
	return configuration{w}
}

func (c configuration) planLines(release string) string {
	path := c.world.writeFile("shop-"+release+".yaml", configPrefix+release)
	return fmt.Sprintf("config: [{dataId: %s, file: %s}]", configKey.name, filepath.Base(path))
}

func (configuration) start(p *process) error {
	if p.host.service == gateway {
		return nil
	}
	doc, err := bgconfig.Open(p, configKey.group, configKey.name)
	if err != nil {
		return err
	}
	return doc.Reload(func(content string) error {
		p.config.Store(new(strings.TrimPrefix(content, configPrefix)))
		return nil
	})
}

// judgeEnd checks that readers without the SDK see the content that the processes use.
func (c configuration) judgeEnd() {
	w, original := c.world, ""
	withLock(&w.nacos.mu, func() { original = w.nacos.stored[configKey] })
	if p := w.fleet.find(w.lastService())[0].process.Load(); p.isServing() && original != configPrefix+p.code() {
		w.judge.breaks(wrongEnd, "%v runs, but the document has %q", p, original)
	}
}
