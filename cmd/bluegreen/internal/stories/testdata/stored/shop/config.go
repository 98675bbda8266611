//go:build config

package main

import (
	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/bgconfig"
)

func init() {
	readConfig = func(app *bluegreen.App) error {
		doc, err := bgconfig.Open(app, "DEFAULT_GROUP", "shop.yaml")
		if err != nil {
			return err
		}
		return doc.Reload(func(string) error { return nil })
	}
}
