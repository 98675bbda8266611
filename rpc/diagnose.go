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

// diagnosingClient is a naming client that adds the address of the registry and the cause to the error of
// a failed write. nacos-sdk-go only reports that it is not connected, whatever the cause.
type diagnosingClient struct {
	naming_client.INamingClient
	address string
	probe   *nacosprobe.Prober
}

// diagnosisTimeout limits how long a failed write waits for the cause.
const diagnosisTimeout = time.Second

func (e diagnosingClient) addDiagnosis(ok bool, err error) (bool, error) {
	if err == nil {
		return ok, nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), diagnosisTimeout)
	defer cancel()
	return ok, fmt.Errorf("%s: %w", e.address, e.probe.Explain(ctx, err))
}

// ServerHealthy implements the naming client, without a request.
func (e diagnosingClient) ServerHealthy() bool { return naming.IsConnected(e.INamingClient) }

// RegisterInstance implements the naming client.
func (e diagnosingClient) RegisterInstance(param vo.RegisterInstanceParam) (bool, error) {
	return e.addDiagnosis(e.INamingClient.RegisterInstance(param))
}

// BatchRegisterInstance implements the naming client.
func (e diagnosingClient) BatchRegisterInstance(param vo.BatchRegisterInstanceParam) (bool, error) {
	return e.addDiagnosis(e.INamingClient.BatchRegisterInstance(param))
}

// UpdateInstance implements the naming client.
func (e diagnosingClient) UpdateInstance(param vo.UpdateInstanceParam) (bool, error) {
	return e.addDiagnosis(e.INamingClient.UpdateInstance(param))
}
