package nacosdns

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/clients"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/cache"
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/common/logger"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"
	"go.uber.org/zap"
	"golang.org/x/net/dns/dnsmessage"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/resolver"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/tempdir"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

func TestMain(m *testing.M) {
	logger.SetLogger(&logger.NacosLogger{SugaredLogger: zap.NewNop().Sugar()})
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		client, server := net.Pipe()
		go answerQuestion(server)
		return client, nil
	}}
	leakcheck.Main(m)
}

// txtQuestions has the hosts for which the name server was asked for a service config.
var txtQuestions sync.Map

// answerQuestion gives each name the address 127.0.0.1, and a service config with the method "/shop.Stock/".
func answerQuestion(conn net.Conn) {
	defer conn.Close()
	var size uint16
	_ = binary.Read(conn, binary.BigEndian, &size)
	packet, _ := io.ReadAll(io.LimitReader(conn, int64(size)))
	var m dnsmessage.Message
	if m.Unpack(packet) != nil {
		return
	}
	m.Response, m.Authoritative, m.Additionals = true, true, nil
	question := m.Questions[0]
	header := dnsmessage.ResourceHeader{Name: question.Name, Class: question.Class}
	switch question.Type {
	case dnsmessage.TypeA:
		m.Answers = []dnsmessage.Resource{{Header: header, Body: &dnsmessage.AResource{A: [4]byte{127, 0, 0, 1}}}}
	case dnsmessage.TypeTXT:
		txtQuestions.Store(strings.TrimPrefix(question.Name.String(), "_grpc_config."), true)
		const config = `grpc_config=[{"serviceConfig": {"methodConfig": [{"name": [{"service": "shop.Stock"}], "timeout": "7s"}]}}]`
		m.Answers = []dnsmessage.Resource{{Header: header, Body: &dnsmessage.TXTResource{TXT: []string{config}}}}
	}
	packet, _ = m.Pack()
	_, _ = conn.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(packet))), packet...))
}

// connect creates a client of nacos-sdk-go as dubbo-go does, and waits for its first answer.
func connect(t *testing.T, servers []constant.ServerConfig, addressServer string) {
	dir := tempdir.New(t)
	client, err := clients.NewConfigClient(vo.NacosClientParam{ServerConfigs: servers, ClientConfig: &constant.ClientConfig{
		Endpoint: addressServer, TimeoutMs: 5000, CacheDir: dir, LogDir: dir, DisableUseSnapShot: true,
	}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.CloseClient)
	eventually.NoError(t, "an answer of Nacos", func() error {
		_, err := client.PublishConfig(vo.ConfigParam{Group: "shop", DataId: "prices", Content: "1"})
		return err
	})
}

func wantNoTXTQuestion(t *testing.T, host string) {
	t.Helper()
	if _, wasAsked := txtQuestions.Load(host); wasAsked {
		t.Errorf("got a question for the TXT record of %s, want none", host)
	}
}

func TestNacosNeedsNoTXTRecord(t *testing.T) {
	nacos := devstack.RunT(t).ServerConfig()
	nacos.IpAddr = "nacos-0.test."
	connect(t, []constant.ServerConfig{nacos}, "")
	wantNoTXTQuestion(t, "nacos-0.test.")
}

func TestHostFromAnAddressServerNeedsNoTXTRecord(t *testing.T) {
	tier.Processes(t) // the library sleeps for 10 s between two reads of the address server, also after its end
	port := devstack.RunT(t).ServerConfig().Port
	addressServer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, "nacos-1.test.:%d\n", port)
	}))
	defer addressServer.Close()
	connect(t, nil, addressServer.Listener.Addr().String())
	wantNoTXTQuestion(t, "nacos-1.test.")
}

// The connection has the host of Nacos, and is created by a function that nacos-sdk-go calls, as a listener is.
func TestOtherConnectionsKeepTheirServiceConfig(t *testing.T) {
	nacos := devstack.RunT(t).ServerConfig()
	nacos.IpAddr = "shared.test."
	connect(t, []constant.ServerConfig{nacos}, "")
	var conn *grpc.ClientConn
	var err error
	cache.NewConcurrentMap().Upsert("stock", nil, func(bool, any, any) any {
		conn, err = grpc.NewClient(fmt.Sprint("shared.test.:", nacos.Port), grpc.WithNoProxy(), grpc.WithTransportCredentials(insecure.NewCredentials()))
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	conn.Connect()
	eventually.True(t, "the service config", func() bool { return conn.GetMethodConfig("/shop.Stock/Count").Timeout != nil })
}

// authorityRecorder sends the authority of a connection, and resolves nothing.
type authorityRecorder chan string

func (authorityRecorder) Scheme() string { return "dns" }

func (r authorityRecorder) Build(_ resolver.Target, _ resolver.ClientConn, opts resolver.BuildOptions) (resolver.Resolver, error) {
	r <- opts.Authority
	return nil, io.EOF
}

type overridingRecorder struct{ authorityRecorder }

func (overridingRecorder) OverrideAuthority(resolver.Target) string { return "other" }

func TestAuthorityIsTheSameWithoutTheWrapper(t *testing.T) {
	recorder := make(authorityRecorder, 1)
	authorityOf := func(target string, b resolver.Builder) string {
		conn, err := grpc.NewClient(target, grpc.WithResolvers(b), grpc.WithNoProxy(), grpc.WithTransportCredentials(insecure.NewCredentials()))
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		conn.Connect()
		return <-recorder
	}
	targets := []string{"stock", "stock:80", ":80", "[fe80::1%25eth0]:80", "dns://192.0.2.1/stock:80", "dns:stock:80"}
	for c := range 256 {
		targets = append(targets, fmt.Sprintf("dns:///a%%%02Xb", c))
	}
	for _, wrapped := range []resolver.Builder{recorder, overridingRecorder{recorder}} {
		for _, target := range targets {
			if got, want := authorityOf(target, &builder{Builder: wrapped}), authorityOf(target, wrapped); got != want {
				t.Errorf("%s with %T: got %q, want %q", target, wrapped, got, want)
			}
		}
	}
}
