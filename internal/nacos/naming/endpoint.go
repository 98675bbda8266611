package naming

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/internal/nacos/auth"
)

const maxServerListBytes = 1 << 20 // limit for the response of an address server, in bytes

// CheckEndpoint returns an error while the address server of the client lists no servers. It
// returns nil if the client has fixed servers or no address server. A client of nacos-sdk-go
// (v2.3.6) that starts without servers never connects, so call CheckEndpoint before you create one.
func CheckEndpoint(servers []constant.ServerConfig, client constant.ClientConfig) error {
	if len(servers) > 0 || client.Endpoint == "" {
		return nil
	}
	// The address that nacos-sdk-go reads.
	address := "http://" + client.Endpoint + "/" + cmp.Or(strings.TrimSpace(client.EndpointContextPath), "nacos") +
		"/" + cmp.Or(strings.TrimSpace(client.ClusterName), "serverlist")
	if params := strings.TrimSpace(client.EndpointQueryParams); params != "" {
		address += "?" + params
	}
	list, err := readServers(address, time.Duration(client.TimeoutMs)*time.Millisecond)
	if err == nil && strings.TrimSpace(list) == "" {
		err = auth.ErrNoServers
	}
	if err != nil {
		return textAddressServer.NewError(client.Endpoint, err)
	}
	return nil
}

func readServers(address string, limit time.Duration) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), cmp.Or(limit, 10*time.Second))
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, http.NoBody)
	if err != nil {
		return "", err
	}
	client := http.Client{Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true}}
	res, err := client.Do(req)
	if err != nil {
		return "", err
	}
	defer func() { _ = res.Body.Close() }()
	if res.StatusCode != http.StatusOK {
		return "", fmt.Errorf("status %s", res.Status)
	}
	body, err := io.ReadAll(io.LimitReader(res.Body, maxServerListBytes))
	return string(body), err
}
