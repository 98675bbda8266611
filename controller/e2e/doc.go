// Package e2e tests the Helm chart and the controller under load, in a cluster with the real control
// plane of Kubernetes. It contains only tests, and they need Linux.
//
//	BLUEGREEN_KUBERNETES=1 go test -C controller -v -timeout 30m ./e2e                  # the short pass
//	BLUEGREEN_KUBERNETES=1 BLUEGREEN_SOAK=1 go test -C controller -v -timeout 3h ./e2e  # all tests
//
// PATH must contain etcd, kube-apiserver, kube-controller-manager, kube-scheduler, kubectl, helm and ip.
// The long tests also need kube-proxy, nft and traefik. TestJavaService needs a JDK and Maven;
// BLUEGREEN_KUBERNETES_JAVA=1 adds its short form to the short pass.
// Each test runs in its own process and network namespace, as root or in a user namespace. It needs about half a CPU, and
// -parallel limits how many run at once. A failed test names the folder with the logs of all pods and components.
package e2e
