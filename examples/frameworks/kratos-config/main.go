// The service order reads shop.json from Nacos with Kratos' config, and reloads it in a release.
package main

import (
	"context"
	"errors"
	"log"
	"os"
	"sync/atomic"

	"github.com/go-kratos/kratos/v3/config"
	"github.com/go-kratos/kratos/v3/transport/http"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/bgconfig"
	"github.com/bluegreen-go/bluegreen/bghttp"
)

// source is a config.Source with one content. It is also its own watcher, which ends at once.
type source string

func (s source) Load() ([]*config.KeyValue, error) {
	return []*config.KeyValue{{Key: "shop.json", Value: []byte(s), Format: "json"}}, nil
}

func (s source) Watch() (config.Watcher, error)  { return s, nil }
func (source) Next() ([]*config.KeyValue, error) { return nil, context.Canceled }
func (source) Stop() error                       { return nil }

type shopSettings struct {
	Name string `json:"name"`
}

var settings atomic.Pointer[shopSettings]

// load uses a new config for each content. Kratos' own watch keeps removed keys, and cannot refuse a content.
func load(content string) error {
	c, s := config.New(config.WithSource(source(content))), &shopSettings{}
	if err := errors.Join(c.Load(), c.Scan(s), c.Close()); err != nil {
		return err
	}
	settings.Store(s)
	return nil
}

func main() {
	app, err := bluegreen.Start("order")
	if err != nil {
		log.Fatal(err)
	}
	doc, err := bgconfig.Open(app, "DEFAULT_GROUP", "shop.json")
	if err != nil {
		log.Fatal(err)
	}
	if err := doc.Reload(load); err != nil {
		log.Fatal(err)
	}
	server := http.NewServer()
	server.Route("/").GET("/order", func(ctx http.Context) error {
		return ctx.JSON(200, os.Getenv("NAME")+settings.Load().Name)
	})
	server.Addr = os.Getenv("LISTEN")
	if err := bghttp.ListenAndServe(app, server.Server); err != nil {
		log.Fatal(err)
	}
}
