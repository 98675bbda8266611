// Package integration tests the module with real servers: Nacos 3.1 and RocketMQ 5.3 from published
// artifacts, and a Java Dubbo caller without the SDK. It is a separate module, so that the
// dependencies of the tests do not become dependencies of services.
//
// All tests run with plain `go test ./...`. If the machine lacks a requirement (Maven, or a JDK of
// at least version 25), the tests are skipped with a message. With BLUEGREEN_REQUIRE_REAL=1 in the
// environment they fail instead.
package integration
