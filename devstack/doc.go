// Package devstack is for tools: it runs an in-process Nacos server for examples and tests.
// Unmodified clients (nacos-sdk-go, dubbo-go, Java) connect to it over loopback. It starts in
// milliseconds. The package rocketmq below this one does the same for RocketMQ.
//
// Use [RunT] in tests and [Start] in programs:
//
//	srv := devstack.RunT(t)
//	clients.NewNamingClient(vo.NacosClientParam{ServerConfigs: []constant.ServerConfig{srv.ServerConfig()}, ...})
//
// In addition to the protocol, the server offers three things that a real one does not:
//
//   - direct access to its state ([Server.Instances], [Server.Config] …)
//   - journals of all writes and of the lists that watchers could see ([Server.Writes],
//     [Server.Visible])
//   - fault injection ([Server.Restart], [Server.Stall], [Server.LosePushes] …)
//
// The server is for development and tests. It keeps all data in memory and has no access control,
// no cluster and no persistent instances. It accepts only loopback addresses. The package
// conformance contains a test suite that passes against this server and against a real Nacos.
package devstack
