package comparison

import (
	"net"
	"time"
)

const (
	wrongLogin   = "username: shop, password: wrong"
	loginRefusal = "User not found" // the words of Nacos
)

func stopNacos(tr *trial) { tr.nacos.Refuse(true) }

// occupyPort listens at the provider's address, and closes each connection.
func occupyPort(tr *trial) {
	listener, err := net.Listen("tcp", tr.address)
	tr.must(err)
	tr.t.Cleanup(func() { listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			conn.Close()
		}
	}()
}

// faultRows are the faults of a start.
var faultRows = []row{
	{
		name: "wrong password", registry: wrongLogin + ", " + onlyRegistry, prepare: requireLogin, order: together,
		failsWithoutSDK: true, cause: loginRefusal, reasons: []*reason{isUnreadyWithoutLogin},
	},
	{
		name: "wrong password by application", registry: wrongLogin + ", " + byApplication, prepare: requireLogin, order: together,
		failsWithoutSDK: true, cause: loginRefusal, reasons: []*reason{isUnreadyWithoutLogin},
	},
	{
		name: "wrong password and no channel", registry: wrongLogin + ", " + onlyRegistry, prepare: requireLogin, lacksChannel: true, order: together,
		failsWithoutSDK: true, cause: loginRefusal, reasons: []*reason{isUnreadyWithoutLogin},
	},
	{
		name: "no login", registry: onlyRegistry, prepare: requireLogin, order: together, lacksRules: true,
		failsWithoutSDK: true, cause: loginRefusal, reasons: []*reason{runsWithoutLogin},
	},
	{
		name: "login in the file and address in a variable", registry: rightLogin + ", " + onlyRegistry, env: []string{nacosAddress},
		prepare: requireLogin, lacksRules: true, reasons: []*reason{needsLoginInVariables},
	},
	{
		name: "no metadata report by application", registry: byApplication + ", " + onlyRegistry,
		failsWithoutSDK: true, cause: "no metadata report",
	},

	{name: "Nacos is down", registry: onlyRegistry, prepare: stopNacos, order: together, failsWithoutSDK: true, reasons: []*reason{outlastsOutage}},
	{name: "Nacos is late", registry: onlyRegistry, order: nacosLate, failsWithoutSDK: true, reasons: []*reason{outlastsOutage}},
	{name: "Nacos is late by application", registry: byApplication, order: nacosLate, failsWithoutSDK: true, reasons: []*reason{outlastsOutage}},
	{
		name: "Nacos is late, and its users are later", protocol: netHTTP, order: usersLate, flags: []string{"-discovers"}, refers: " ",
		env: []string{nacosAddress, "BLUE_GREEN_NACOS_USERNAME=shop", "BLUE_GREEN_NACOS_PASSWORD=right"},
	},
	{name: "Nacos is down at the stop", beforeStop: stopNacos, reasons: []*reason{failsToDeregister}},
	{
		name: "Nacos reads documents slowly", registry: "timeout: 10s, " + onlyRegistry,
		prepare: func(tr *trial) { tr.nacos.Stall("ConfigQueryRequest", 4*time.Second) },
	},
	{
		name: "second registry is down", caller: otherRegistry("address: '<second>'"), prepare: func(tr *trial) { tr.second.Refuse(true) },
		failsWithoutSDK: true, reasons: []*reason{usesOtherRegistry},
	},
	{name: "address with an invalid port", registry: "address: '<nacos>x', " + onlyRegistry, order: together, failsWithoutSDK: true, cause: "invalid port", reasons: []*reason{endsWithoutPanic}},

	{name: "provider is late", order: providerLate, failsWithoutSDK: true},
	{name: "provider is late without the check", caller: "consumer: {check: false}", order: providerLate, failsWithoutSDK: true},
	{name: "port in use", prepare: occupyPort, order: together, failsWithoutSDK: true, reasons: []*reason{needsOwnPort}},
}
