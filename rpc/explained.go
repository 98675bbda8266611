package rpc

import (
	"context"
	"fmt"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/nacos/nacosprobe"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
)

// explained is a naming client that adds the address of the registry and the cause to the error of
// a failed write. nacos-sdk-go only reports that it is not connected, whatever the cause.
type explained struct {
	naming_client.INamingClient
	address string
	probe   *nacosprobe.Prober
}

// explainLimit limits how long a failed write waits for the cause.
const explainLimit = time.Second

func (e explained) explain(ok bool, err error) (bool, error) {
	if err == nil {
		return ok, nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), explainLimit)
	defer cancel()
	return ok, fmt.Errorf("%s: %w", e.address, e.probe.Explain(ctx, err))
}

// ServerHealthy implements the naming client, without a request.
func (e explained) ServerHealthy() bool { return naming.IsConnected(e.INamingClient) }

// RegisterInstance implements the naming client.
func (e explained) RegisterInstance(param vo.RegisterInstanceParam) (bool, error) {
	return e.explain(e.INamingClient.RegisterInstance(param))
}

// BatchRegisterInstance implements the naming client.
func (e explained) BatchRegisterInstance(param vo.BatchRegisterInstanceParam) (bool, error) {
	return e.explain(e.INamingClient.BatchRegisterInstance(param))
}

// UpdateInstance implements the naming client.
func (e explained) UpdateInstance(param vo.UpdateInstanceParam) (bool, error) {
	return e.explain(e.INamingClient.UpdateInstance(param))
}
