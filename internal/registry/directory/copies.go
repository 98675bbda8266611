package directory

import (
	"context"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/nacos/libraryclient"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
)

// access says whether Nacos lists instances in the namespace of the rules for this process. The usual role
// of a service has no such right, and then no process has registered there.
type access int

const (
	accessUnknown access = iota // Nacos has not answered
	accessAllowed
	accessRefused
)

const (
	accessCheckInterval = time.Second
	// maxRefusals covers the time after an outage in which Nacos has not read its users and roles.
	maxRefusals = 15
)

// hasCopies reports whether the default location counts in addition to records in a namespace.
func (d *Directory) hasCopies(namespace string) bool {
	return d.copies == copiesInDefaultLocation && (namespace == d.config.Namespace || d.rulesNamespaceAccess() != accessRefused)
}

func (d *Directory) checkRulesNamespace() access {
	c, err := libraryclient.Open(d.config.CacheDir, d.config.ClientParam)
	if err != nil {
		return accessUnknown // the next client reports the error
	}
	defer func() { _ = c.Close() }()
	return d.checkAccess(c.Client)
}

func (d *Directory) checkAccess(client naming_client.INamingClient) access {
	s, err := refusal.Retry(context.Background(), func() (model.Service, error) {
		return client.GetService(vo.GetServiceParam{ServiceName: d.client.Identity().Service})
	})
	switch {
	case refusal.ClassOf(err) == refusal.Final && refusal.CauseOf(err) != refusal.LoginRejected: // a login says nothing about a namespace
		return accessRefused
	case err != nil:
		return accessUnknown
	case s.Name == "": // a client that hides refusals returns this
		return accessRefused
	}
	return accessAllowed
}

// registerCopyIfAllowed blocks until Nacos answers or the process has stopped. A record that was registered in an
// outage is retried for ever, so a copy that Nacos then refuses would block every release.
func (d *Directory) registerCopyIfAllowed(at Location, in vo.RegisterInstanceParam) {
	for refusals := 0; refusals < maxRefusals; {
		select {
		case <-d.stopped:
			return
		case <-time.After(accessCheckInterval):
		}
		n, err := d.naming(at.Namespace)
		if err != nil || !naming.IsConnected(n.INamingClient) {
			continue
		}
		switch d.checkAccess(n) {
		case accessAllowed:
			d.registerCopy(at, in)
			return
		case accessRefused:
			refusals++
		case accessUnknown:
		}
	}
}

func (d *Directory) registerCopy(at Location, in vo.RegisterInstanceParam) {
	if err := d.registerAt(at, in); err != nil {
		d.client.Logger().Warn("bluegreen: failed to register a copy of the server's record; if no caller needs it, set "+envCopy+"=false",
			"namespace", at.Namespace, "group", at.Group, "name", at.Name, "error", err)
	}
}
