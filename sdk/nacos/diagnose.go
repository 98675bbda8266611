package nacos

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/nacos/nacosprobe"
)

// Location returns the address, namespace, group and user of this Nacos, for logs and display.
func (n *Nacos) Location() string {
	var b strings.Builder
	b.WriteString(n.cfg.displayAddress().String())
	if n.cfg.Namespace != "" {
		fmt.Fprintf(&b, ", namespace %q", n.cfg.Namespace)
	}
	fmt.Fprintf(&b, ", group %q", n.cfg.Group)
	if n.cfg.Username != "" {
		fmt.Fprintf(&b, ", user %q", n.cfg.Username)
	}
	return b.String()
}

// displayAddress returns the configured address.
func (c Config) displayAddress() message.Message {
	if c.Address == "" {
		return textEndpoint.New(c.Endpoint)
	}
	return message.Text(c.Address)
}

// Location returns the location of the Nacos.
func (r *Reporter) Location() string { return r.nacos.Location() }

// addDiagnosis adds the result of a connection test of the servers to an error.
func (n *Nacos) addDiagnosis(ctx context.Context, err error) error {
	if errors.Is(err, ErrClosed) {
		return err
	}
	return n.probe.Explain(ctx, err)
}

func newProber(c Config) (*nacosprobe.Prober, error) {
	servers, err := c.parseServers()
	if err != nil {
		return nil, err
	}
	return nacosprobe.New(nacosprobe.Target{Servers: servers, TLS: c.TLS, Username: c.Username, Password: c.Password}), nil
}
