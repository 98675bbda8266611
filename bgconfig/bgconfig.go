// Package bgconfig is for services: it lets a release change the configuration that they read from
// Nacos, one colour at a time.
//
//	configs = bgconfig.Wrap(app, configs)                          // a client of nacos-sdk-go
//	doc, err := bgconfig.Open(app, "DEFAULT_GROUP", "order.yaml") // all other readers
//
// Between releases, a process reads the original document. Decide whether the service can apply new
// content while it runs: see [Document.Reload] and [WithReload]. If it cannot, a release must restart it.
//
// Each document costs a goroutine, an entry in the process report, and a copy in the last-good file,
// which only its owner can read.
package bgconfig

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// App is the process, as bluegreen.Start returns it.
type App interface {
	Client() *sdk.Client
	OnNacos(func(nacos.Config) error)
}

const envRegistryNamespace = "BLUE_GREEN_REGISTRY_NAMESPACE"

var errNoAddress = errors.New("bgconfig: the address of Nacos is unknown; set " + nacos.EnvAddress + ", or pass bluegreen.WithNacos to Start")

// Open reads a document and follows it until the process stops. The document is in the Nacos of the
// rules, in the namespace BLUE_GREEN_REGISTRY_NAMESPACE or else in that of the rules.
//
// Open blocks until the process has its rules. If Nacos is unavailable, it uses the last-good file
// after the client's start timeout. It returns an error if the document does not exist, or if the
// content for the colour of the process is unavailable. If the document disappears later, its last
// content stays in use. A local App has no Nacos, and gets an error.
func Open(app App, group, dataID string) (*Document, error) {
	if dataID == "" || appconfig.IsEncrypted(dataID) {
		return nil, fmt.Errorf("bgconfig: invalid data ID %q: want the name of a document that is not encrypted", dataID)
	}
	if app.Client().Process().Mode.IsLocal {
		return nil, fmt.Errorf("bgconfig: document %s: a local App has no Nacos; read the configuration from a file, or run with a Nacos such as that of bluegreen dev", dataID)
	}
	p := processOf(app.Client())
	cfg, err := p.nacosConfig(app)
	if err != nil {
		return nil, err
	}
	name := appconfig.NewName(cmp.Or(value.Getenv(envRegistryNamespace), cfg.Namespace), group, dataID)
	source, err := p.connect(cfg, name)
	if err != nil {
		return nil, fmt.Errorf("bgconfig: document %s: %w", name, err)
	}
	d := p.follow(name, existingDocuments{source})
	if err := d.awaitContent(); err != nil {
		d.close()
		return nil, err
	}
	return d, nil
}

// existingDocuments makes a missing document an error, so that a data loss in Nacos does not empty the
// configuration of a service.
type existingDocuments struct{ sdk.Source }

func (s existingDocuments) Load(ctx context.Context, dataID string) (string, error) {
	content, err := s.Source.Load(ctx, dataID)
	if err == nil && content == "" {
		return "", fmt.Errorf("%s does not exist in Nacos; create or restore it", dataID)
	}
	return content, err
}
