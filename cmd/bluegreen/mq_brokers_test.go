package main

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/spf13/pflag"

	devmq "github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/tlstest"
	"github.com/bluegreen-go/bluegreen/mq"
)

func TestBrokerTLSFlags(t *testing.T) {
	files := tlstest.New(t)
	s := devmq.RunT(t, devmq.WithTopic("orders", 1), devmq.WithTLS(files.Server(t, false)), devmq.WithLogger(slog.New(slog.DiscardHandler)))
	for _, c := range []struct {
		flags brokerFlags
		want  string
	}{
		{brokerFlags{}, "may require TLS"},
		{brokerFlags{useTLS: true}, "unknown authority"},
		{brokerFlags{isInsecure: true}, "<nil>"},
		{brokerFlags{caFile: files.CA}, "<nil>"},
		{brokerFlags{caFile: files.ServerKey}, "--mq-tls-ca: " + files.ServerKey + " contains no certificate"},
	} {
		broker, end, err := c.flags.open([]string{s.NameServerAddr()}, primitive.Credentials{})
		if err == nil {
			_, err = broker.Look(t.Context(), mq.Subscription{Group: "stock", Topic: "orders"})
			end()
		}
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: got %v, want %s", c.flags, err, c.want)
		}
	}
}

func TestBrokerTokenAndNamespace(t *testing.T) {
	s := devmq.RunT(t, devmq.WithTopic("orders", 1))
	s.Control(devmq.AnyRequest, func(r devmq.Request) devmq.Verdict {
		const noPermission = 16
		return devmq.Verdict{Refuse: r.Fields["SecurityToken"] != "token" || r.Fields["ns"] != "rmq-1", Code: noPermission, Remark: "not this instance"}
	})
	t.Setenv("BLUE_GREEN_ROCKETMQ_NAMESPACE", "")
	for _, c := range []struct{ args, variable, want string }{
		{"--mq-security-token token --mq-namespace rmq-1", "", "<nil>"},
		{"--mq-namespace rmq-1", "token", "<nil>"},
		{"--mq-security-token token", "", "not this instance"},
	} {
		t.Setenv("BLUE_GREEN_ROCKETMQ_SECURITY_TOKEN", c.variable)
		var f brokerFlags
		flags := pflag.NewFlagSet("mq", pflag.ContinueOnError)
		f.define(flags)
		if err := flags.Parse(strings.Fields("--mq-access-key key --mq-secret-key secret " + c.args)); err != nil {
			t.Fatal(err)
		}
		broker, end, err := f.open([]string{s.NameServerAddr()}, f.credentials())
		if err == nil {
			_, err = broker.Look(t.Context(), mq.Subscription{Group: "stock", Topic: "orders"})
			end()
		}
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v, want %s", c.args, err, c.want)
		}
	}
}
