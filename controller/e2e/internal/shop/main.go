// Command shop is the program of all test services. It calls the next service, if there is one, and
// answers with the hops of the request. These variables configure it:
//
//	SERVICE    its name; "gateway" is the entry, which does not register in Nacos
//	NEXT       the service that it calls
//	POD_IP     its address; it serves on port 8080, and answers probes on port 8081
//	IMAGE_TAG  its code: a tag that ends in -failing fails every second request, and one that ends
//	           in -crashing exits at once
//	SETTING    a value from a ConfigMap; without it, the program reads /etc/shop/SETTING
package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/bghttp"
	"github.com/bluegreen-go/bluegreen/controller/e2e/internal/traffic"
	"github.com/bluegreen-go/bluegreen/sdk/health"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run() error {
	name, tag, ip := os.Getenv("SERVICE"), os.Getenv("IMAGE_TAG"), os.Getenv("POD_IP")
	if strings.HasSuffix(tag, "-crashing") {
		return errors.New("simulated crash at startup")
	}
	app, err := bluegreen.Start(name)
	if err != nil {
		return err
	}
	file, _ := os.ReadFile("/etc/shop/SETTING") // most services have no such file
	id := app.Client().Identity()
	s := &service{app: app, nextService: os.Getenv("NEXT"), hop: traffic.Hop{
		Service: name, Pod: id.Host, Color: os.Getenv("BLUE_GREEN_COLOR"), Tag: tag, Version: id.Version, Setting: cmp.Or(os.Getenv("SETTING"), string(file)),
	}}
	if s.nextService != "" {
		s.client = &http.Client{Transport: bghttp.Transport(app, nil, s.nextService)}
	}
	probes, err := net.Listen("tcp", net.JoinHostPort(ip, "8081"))
	if err != nil {
		return err
	}
	go func() { // until the process ends
		fmt.Fprintln(os.Stderr, (&http.Server{Handler: health.Handler(app.Client()), ReadHeaderTimeout: time.Minute}).Serve(probes))
	}()
	server := &http.Server{Addr: net.JoinHostPort(ip, "8080"), Handler: s, ReadHeaderTimeout: time.Minute}
	if name == "gateway" {
		return app.ListenAndServe(server)
	}
	return bghttp.ListenAndServe(app, server)
}

type service struct {
	app          *bluegreen.App
	hop          traffic.Hop
	nextService  string
	client       *http.Client
	requestCount atomic.Int64
}

func (s *service) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	wasActive := s.app.Client().Rules().AnyActive()
	var answer traffic.Answer
	if s.nextService != "" {
		answer = traffic.Call(r.Context(), s.client, "http://"+s.nextService+"/")
	}
	if strings.HasSuffix(s.hop.Tag, "-failing") && s.requestCount.Add(1)%2 == 0 {
		answer.Error = "the code of " + s.hop.Tag + " is faulty"
	}
	hop := s.hop
	hop.IsActive = wasActive && s.app.Client().Rules().AnyActive()
	answer.Hops = append([]traffic.Hop{hop}, answer.Hops...)
	if answer.Error != "" {
		w.WriteHeader(http.StatusInternalServerError)
	}
	_ = json.NewEncoder(w).Encode(answer) // the caller notices a missing body
}
