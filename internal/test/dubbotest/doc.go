// Package dubbotest runs dubbo-go nodes as separate processes for tests, because a process can
// contain only one rpc.Install and one provider of an interface. A test binary calls [Main] first
// in its TestMain. [Start] then runs the same binary again as a node, which receives commands on
// its standard input.
package dubbotest
