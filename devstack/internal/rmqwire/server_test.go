package rmqwire

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

func start(t *testing.T, opts Options) *Server {
	t.Helper()
	opts.Logger, opts.BrokerNames, opts.Cluster, opts.Queues = slog.New(slog.DiscardHandler), []string{"b"}, "c", 4
	if opts.MemberExpiry == 0 {
		opts.MemberExpiry = time.Minute
	}
	s, err := Start(opts)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}

// clientConn is the connection of a client.
type clientConn struct {
	t    *testing.T
	conn net.Conn
	r    *bufio.Reader
}

func connect(t *testing.T, addr string) clientConn {
	t.Helper()
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return clientConn{t, conn, bufio.NewReader(conn)}
}

func (l clientConn) send(c *remoting.Command) {
	l.t.Helper()
	frame, err := c.Encode()
	if err != nil {
		l.t.Fatal(err)
	}
	if _, err := l.conn.Write(frame); err != nil {
		l.t.Fatal(err)
	}
}

func (l clientConn) receive() *remoting.Command {
	l.t.Helper()
	_ = l.conn.SetReadDeadline(time.Now().Add(time.Minute))
	c, err := remoting.ReadCommand(l.r)
	if err != nil {
		l.t.Fatal(err)
	}
	return c
}

func TestAnswersMatchTheirRequests(t *testing.T) {
	s := start(t, Options{})
	l := connect(t, s.NameServerAddr())
	// One-way, so it gets no answer.
	l.send(&remoting.Command{Code: remoting.ReqGetAllTopics, Opaque: 1, Flag: remoting.FlagOneWay})
	l.send(&remoting.Command{Code: remoting.ReqGetAllTopics, Opaque: 7, Flag: remoting.FlagResponse})
	l.send(&remoting.Command{Code: remoting.ReqGetAllTopics, Opaque: 42})
	if a := l.receive(); a.Opaque != 42 || !a.IsResponse() || a.Code != remoting.CodeSuccess {
		t.Errorf("got %+v, want the answer to the last", a)
	}
	l.send(&remoting.Command{Code: remoting.ReqPullMessage, Opaque: 43}) // a request for the broker, not for the name server
	if a := l.receive(); a.Opaque != 43 || a.Code != remoting.CodeNotSupported {
		t.Errorf("got %+v, want that it is not supported", a)
	}
}

func TestMalformedFrameClosesConnection(t *testing.T) {
	s := start(t, Options{})
	l := connect(t, s.Brokers()[0].Addr())
	if _, err := l.conn.Write([]byte("GET / HTTP/1.1\r\n\r\n")); err != nil {
		t.Fatal(err)
	}
	_ = l.conn.SetReadDeadline(time.Now().Add(time.Minute))
	var timeout net.Error
	if _, err := l.conn.Read(make([]byte, 1)); err == nil || errors.As(err, &timeout) && timeout.Timeout() {
		t.Errorf("read: %v, want the end of the connection", err)
	}
}

func TestSilentMemberIsDisconnected(t *testing.T) {
	s := start(t, Options{MemberExpiry: 500 * time.Millisecond})
	l := connect(t, s.Brokers()[0].Addr())
	l.send(&remoting.Command{Code: remoting.ReqHeartbeat, Body: []byte(`{"clientID":"c","consumerDataSet":[{"groupName":"g"}]}`)})
	for l.receive().Code != remoting.CodeSuccess { // the notification about its own membership may arrive first
	}
	_ = l.conn.SetReadDeadline(time.Now().Add(time.Minute))
	for {
		if _, err := remoting.ReadCommand(l.r); err != nil {
			break
		}
	}
	deadline := time.Now().Add(time.Minute)
	for len(s.Brokers()[0].Members("g")) != 0 {
		if time.Now().After(deadline) {
			t.Fatal("the silent member is still there")
		}
	}
}

func TestCloseWithWaitingPullsAndDelayedAnswers(t *testing.T) {
	s := start(t, Options{})
	s.Brokers()[0].CreateTopic("orders", 1)
	s.Stall(remoting.ReqGetMaxOffset, time.Hour)
	l := connect(t, s.Brokers()[0].Addr())
	l.send(&remoting.Command{Code: remoting.ReqGetMaxOffset, Opaque: 1, Fields: map[string]string{"topic": "orders", "queueId": "0"}})
	l.send(&remoting.Command{Code: remoting.ReqPullMessage, Opaque: 2, Fields: map[string]string{
		"consumerGroup": "g", "topic": "orders", "queueId": "0", "queueOffset": "0", "maxMsgNums": "1", "sysFlag": "6",
		"suspendTimeoutMillis": "3600000", "subscription": "*", "expressionType": "TAG",
	}})
	l.send(&remoting.Command{Code: remoting.ReqGetMinOffset, Opaque: 3, Fields: map[string]string{"topic": "orders", "queueId": "0"}})
	if a := l.receive(); a.Opaque != 3 {
		t.Errorf("got %+v, want the third: the others wait", a)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

// The log contains the reason why a TLS client gets no answer.
func TestTLSIsRefused(t *testing.T) {
	var said bytes.Buffer
	s, err := Start(Options{Logger: slog.New(slog.NewTextHandler(&said, nil)), BrokerNames: []string{"b"}, Cluster: "c", Queues: 4, MemberExpiry: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	if c, err := tls.Dial("tcp", s.NameServerAddr(), &tls.Config{InsecureSkipVerify: true}); err == nil {
		_ = c.Close()
		t.Error("a TLS connection was accepted")
	}
	_ = s.Close() // the server logs nothing after this
	if !strings.Contains(said.String(), "a client uses TLS, which the development RocketMQ does not support") {
		t.Errorf("the log says %q", said.String())
	}
}
