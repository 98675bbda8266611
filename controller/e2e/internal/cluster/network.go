//go:build linux

package cluster

import (
	"context"
	"net"
	"net/netip"
	"strings"
	"sync"

	"golang.org/x/net/dns/dnsmessage"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// IngressAddress is where Traefik listens.
const IngressAddress = "127.0.0.1:8000"

// StartNetwork makes Services and Ingresses work until the end of the test. It runs kube-proxy, nft and
// traefik from PATH, and a stand-in for the cluster's DNS server.
func (c *Cluster) StartNetwork() {
	c.t.Helper()
	c.MustRun("", "nft", "--version")
	// The zeros keep kube-proxy from changing settings of the kernel.
	c.startProgram("kube-proxy", "--kubeconfig="+c.path("kubeconfig"), "--proxy-mode=nftables", "--hostname-override=node-1",
		"--conntrack-max-per-core=0", "--conntrack-tcp-timeout-established=0", "--conntrack-tcp-timeout-close-wait=0", "--oom-score-adj=0",
		"--healthz-bind-address=127.0.0.1:10256", "--metrics-bind-address=127.0.0.1:10249")
	c.startProgram("traefik", "--global.checknewversion=false", "--global.sendanonymoususage=false",
		"--entrypoints.web.address="+IngressAddress, "--providers.kubernetesingress=true")
	conn, err := net.ListenPacket("udp", "127.0.0.1:53")
	c.must(err)
	var serving sync.WaitGroup
	serving.Go(func() {
		for buf := make([]byte, 1500); ; {
			n, from, err := conn.ReadFrom(buf)
			if err != nil {
				return
			}
			_, _ = conn.WriteTo(c.answerDNS(buf[:n]), from) // the pod asks again
		}
	})
	c.t.Cleanup(func() { _ = conn.Close(); serving.Wait() })
}

// answerDNS answers a query for the cluster IP of a Service.
func (c *Cluster) answerDNS(query []byte) []byte {
	var m dnsmessage.Message
	if m.Unpack(query) != nil || len(m.Questions) != 1 {
		return nil
	}
	q := m.Questions[0]
	name, namespace, _ := strings.Cut(strings.TrimSuffix(q.Name.String(), ".svc.cluster.local."), ".")
	var service corev1.Service
	_ = c.Cache.Get(context.Background(), client.ObjectKey{Namespace: namespace, Name: name}, &service) // an unknown name has no IP
	m.Response, m.Authoritative, m.Additionals = true, true, nil
	if ip, err := netip.ParseAddr(service.Spec.ClusterIP); err != nil {
		m.RCode = dnsmessage.RCodeNameError
	} else if q.Type == dnsmessage.TypeA {
		m.Answers = []dnsmessage.Resource{{Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class}, Body: &dnsmessage.AResource{A: ip.As4()}}}
	}
	answer, _ := m.Pack() // all parts come from a valid query
	return answer
}
