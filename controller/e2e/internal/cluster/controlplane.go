//go:build linux

package cluster

import (
	"crypto/rand"
	"fmt"
	"net"
	"os"
	"os/exec"
	"syscall"

	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"
	clientapi "k8s.io/client-go/tools/clientcmd/api"
	"k8s.io/client-go/util/cert"
	"k8s.io/client-go/util/keyutil"
)

const (
	apiHost     = "127.0.0.1"
	apiPort     = "6443"
	apiURL      = "https://" + apiHost + ":" + apiPort
	etcdURL     = "http://127.0.0.1:2379"
	etcdPeerURL = "http://127.0.0.1:2380"
)

// enabledControllers lists the parts of the controller manager that the tests need.
const enabledControllers = "deployment,replicaset,disruption,horizontalpodautoscaling,garbagecollector,podgc," +
	"endpointslice,nodelifecycle,namespace,serviceaccount,root-ca-cert-publisher"

// startControlPlane starts the programs. There is one of each, so none uses leader election, whose
// lease could expire on a busy machine.
func (c *Cluster) startControlPlane() {
	c.t.Helper()
	c.writeCredentials()
	c.startProgram("etcd", "--data-dir="+c.path("etcd"), "--unsafe-no-fsync", "--listen-client-urls="+etcdURL, "--advertise-client-urls="+etcdURL,
		"--listen-peer-urls="+etcdPeerURL, "--initial-advertise-peer-urls="+etcdPeerURL, "--initial-cluster=default="+etcdPeerURL)
	c.startProgram("kube-apiserver", "--etcd-servers="+etcdURL, "--etcd-healthcheck-timeout=1m", "--etcd-readycheck-timeout=1m",
		"--bind-address="+apiHost, "--advertise-address="+apiHost, "--secure-port="+apiPort,
		"--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/16", "--enable-priority-and-fairness=false",
		"--authorization-mode=RBAC", "--enable-admission-plugins=OwnerReferencesPermissionEnforcement", "--token-auth-file="+c.path("tokens.csv"),
		"--tls-cert-file="+c.path("server.crt"), "--tls-private-key-file="+c.path("server.key"), "--cert-dir="+c.Dir,
		"--service-account-issuer="+apiURL, "--service-account-key-file="+c.path("accounts.key"), "--service-account-signing-key-file="+c.path("accounts.key"))
	config, err := clientcmd.BuildConfigFromFlags("", c.path("kubeconfig"))
	c.must(err)
	api, err := kubernetes.NewForConfig(config)
	c.must(err)
	c.Await("the API server is ready", func() error { return api.RESTClient().Get().AbsPath("/readyz").Do(c.t.Context()).Error() })
	common := []string{"--kubeconfig=" + c.path("kubeconfig"), "--secure-port=0", "--leader-elect=false"}
	c.startProgram("kube-controller-manager", append(common, "--controllers="+enabledControllers, "--root-ca-file="+c.path("server.crt"),
		"--node-monitor-grace-period=10m", "--kube-api-qps=200", "--kube-api-burst=200",
		"--horizontal-pod-autoscaler-sync-period=2s", "--horizontal-pod-autoscaler-downscale-stabilization=2s")...)
	c.startProgram("kube-scheduler", common...)
}

func (c *Cluster) writeCredentials() {
	certificate, key, err := cert.GenerateSelfSignedCertKey("localhost", []net.IP{net.ParseIP(apiHost)}, nil)
	c.must(err)
	accountsKey, err := keyutil.MakeEllipticPrivateKeyPEM()
	c.must(err)
	token := rand.Text()
	for name, content := range map[string][]byte{
		"server.crt": certificate, "server.key": key, "accounts.key": accountsKey, "tokens.csv": []byte(token + ",admin,admin,system:masters\n"),
	} {
		c.must(os.WriteFile(c.path(name), content, 0o600))
	}
	c.must(clientcmd.WriteToFile(clientapi.Config{
		Clusters:       map[string]*clientapi.Cluster{"test": {Server: apiURL, CertificateAuthorityData: certificate}},
		AuthInfos:      map[string]*clientapi.AuthInfo{"admin": {Token: token}},
		Contexts:       map[string]*clientapi.Context{"test": {Cluster: "test", AuthInfo: "admin"}},
		CurrentContext: "test",
	}, c.path("kubeconfig")))
}

// startProgram runs a program until the end of the test.
func (c *Cluster) startProgram(name string, args ...string) {
	log := c.createLog(name)
	cmd := exec.Command(name, args...) //nolint:gosec // a program that the test has chosen
	cmd.Env = c.environment()
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = log, log, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	c.must(cmd.Start())
	exited := make(chan struct{})
	go func() {
		defer close(exited)
		_ = cmd.Wait() // the state says the same
		c.crashes <- fmt.Errorf("program %s exited with %v; see the log %s", name, cmd.ProcessState, log.Name())
	}()
	c.t.Cleanup(func() {
		_ = cmd.Process.Kill() // fails if it has ended
		<-exited
	})
}
