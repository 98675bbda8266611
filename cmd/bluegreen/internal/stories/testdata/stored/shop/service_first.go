//go:build first

package main

import (
	"context"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// runService only follows the rules. Version 0.1.0 stores nothing about requests.
func runService(service string) error {
	config, err := nacos.ConfigFromEnv(nacos.Config{})
	if err != nil {
		return err
	}
	client, err := nacos.Start(service, config)
	if err != nil {
		return err
	}
	if err := saveIdentity(client.Identity()); err != nil {
		return err
	}
	return client.Run(context.Background(), 10*time.Second)
}
