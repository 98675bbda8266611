// Package nacos is for adapters: it stores the rules and the agent reports in Nacos. It implements
// [sdk.Source] and [sdk.Reporter] for processes. Control uses it to publish rules and to read
// reports. A service needs at most its [Config].
//
// A service calls bluegreen.Start, which connects to Nacos.
// Tools, and programs that use the connection for other documents too, need [Open].
//
// No function blocks because a server is unreachable. Connections are made on first use.
// nacos-sdk-go does not support contexts, so its calls run in goroutines, and the caller returns
// when its context ends. Such an abandoned call may still take effect; each method describes the
// consequences.
//
// Publishing needs a server with working compare-and-set: any Nacos 2 or 3 on MySQL, or 2.3.2 and later
// with the embedded storage. Reports need batch registration, which Nacos has since 2.1.1.
// [Nacos.CheckAbilities] verifies both. Reading works with any Nacos 2 or 3.
package nacos

// Files: publish.go writes a document by compare-and-set, and reportlist.go shares the reports among readers.
