package comparison

import (
	"fmt"
	"net/http"
	"net/http/httptest"
)

// Settings that several rows use.
const (
	byApplication = "registry-type: service"
	rightLogin    = "username: shop, password: right"
	onlyRegistry  = "use-as-meta-report: 'false', use-as-config-center: 'false'" // dubbo-go opens no other connection to it
	noRegistry    = "registries: null"
	directURL     = "consumer: {references: {Order: {url: 'tri://127.0.0.1:<port>'}}}"

	noColour      = "BLUE_GREEN_COLOR="
	nacosAddress  = "BLUE_GREEN_NACOS_ADDR=<nacos>"
	local         = "BLUE_GREEN_LOCAL=true"
	shortDeadline = "-deadline=2500ms" // shorter than the SDK's wait for its rules
)

// otherRegistry returns the settings of a second registry.
func otherRegistry(settings string) string {
	return "registries: {other: {protocol: nacos, registry-type: interface, " + onlyRegistry + ", " + settings + "}}\n"
}

func requireLogin(tr *trial) { tr.nacos.RequireLogin("shop", "right") }

func startAddressServer(tr *trial) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, tr.nacos.Addr()) }))
	tr.t.Cleanup(server.Close)
	tr.values["<address server>"] = server.Listener.Addr().String()
}

// settingRows follow the types in dubbo-go's package global, and the parameters that its GetNacosConfig reads.
var settingRows = []row{
	{name: "by interface"},
	{name: "by application", registry: byApplication},
	{name: "by both", registry: "registry-type: all", registers: 2},
	{name: "no colour", env: []string{noColour}},
	{name: "Install by interface", flags: []string{"-install"}, env: []string{nacosAddress}},
	{name: "Install by application", registry: byApplication, flags: []string{"-install"}, env: []string{nacosAddress}},

	{name: "scheme", registry: "address: 'nacos://<nacos>'"},
	{name: "host name", registry: "address: 'localhost:<nacos port>'"},
	{name: "list of addresses", registry: "address: '<nacos>,localhost:<nacos port>'"},
	{name: "backup address", registry: "address: 'nacos://<nacos>?backup=<second>'"},
	{name: "placeholder", registry: "address: '${NACOS:<nacos>}'"},
	{name: "context path", registry: "address: '<nacos>/nacos'"},
	{name: "context path and login", registry: "address: 'nacos://<nacos>/nacos', " + rightLogin + ", " + byApplication, prepare: requireLogin},
	{name: "context paths in a list", registry: "address: '<nacos>/nacos,localhost:<nacos port>/nacos'"},
	{name: "context path in a second registry", both: otherRegistry("address: '<second>/nacos'"), registers: 2},
	{name: "address server", registry: "params: {endpoint: '<address server>'}", prepare: startAddressServer},

	{name: "login", registry: rightLogin, prepare: requireLogin},
	{name: "login by application", registry: rightLogin + ", " + byApplication, prepare: requireLogin},
	{name: "login that Nacos does not need", registry: rightLogin},
	{name: "user without a password", registry: "username: shop"},
	{name: "access key", registry: "params: {nacos.access: a, nacos.secret: s}"},
	{name: "access key without a secret", registry: "params: {registry.accesskey: a}"},

	{name: "group and namespace", registry: "group: SHOP, namespace: live", channelIn: "nacos/live"},
	{name: "group and namespace by application", registry: "group: SHOP, namespace: live, " + byApplication, channelIn: "nacos/live"},
	{name: "namespace public", registry: "namespace: public"},
	{name: "namespace in the parameters", registry: "params: {nacos.namespaceId: live, nacos.group: SHOP}"},
	{name: "profile", both: "profiles: {active: live}", profile: "registries: {nacos: {namespace: live}}", channelIn: "nacos/live"},
	{name: "timeout without a unit", registry: "timeout: 3000"},
	{name: "other settings of the registry", registry: "ttl: 1m, preferred: true, zone: east, weight: 50"},
	{name: "other parameters", registry: `params: {nacos.beatInterval: '3000', appName: shop, nacos.regionId: east, kms: 'false',
  updateThreadNum: '4', nacos.not.load.cache: 'true', nacos.updateCacheWhenEmpty: 'false', nacos.logLevel: debug}`},
	{name: "folders", registry: "params: {nacos.logDir: logs, nacos.cacheDir: lists}", folders: []string{"logs"}},
	{
		name: "read-only root", registry: "params: {nacos.logDir: logs, nacos.cacheDir: lists}", env: []string{"TMPDIR=/dev/null", "HOME=/dev/null"},
	},
	{name: "simplified", registry: "simplified: true", cause: "simplified", reasons: []*reason{refusesSetting}},
	{name: "name of the client", registry: "params: {remote-client-name: mine}", reasons: []*reason{acceptsClientName}},

	{name: "other name of the application", provider: "application: {name: shop-order}", cause: "shop-order", reasons: []*reason{refusesSetting}},
	{name: "no name of the application", registry: byApplication, provider: "application: null"},
	{name: "other settings of the application", registry: byApplication, both: "application: {organization: shop, module: sales, owner: sales, environment: live, version: '1', tag: ''}"},
	{name: "QoS server", provider: `application: {qos-enable: true, qos-host: 127.0.0.1, qos-port: '<other port>', qos-check: true, qos-accept-foreign-ip: false,
  qos-accept-foreign-ip-whitelist: '', qos-anonymous-access-permission-level: PUBLIC, qos-anonymous-allow-commands: ready}`},
	{name: "metadata over triple", registry: byApplication, provider: "application: {metadata-service-protocol: tri, metadata-service-port: '<other port>'}"},
	{name: "remote metadata", registry: byApplication, both: "application: {metadata-type: remote}"},
	{
		name: "metadata in another Nacos", registry: byApplication + ", " + onlyRegistry,
		both: "application: {metadata-type: remote}\nmetadata-report: {protocol: nacos, address: '<second>', report-definition: false}",
	},
	{
		name: "registry from a configuration centre", both: noRegistry + "\nconfig-center: {protocol: nacos, address: '<second>', data-id: shop.yaml, group: dubbo}",
		prepare: func(tr *trial) {
			tr.must(tr.second.Publish("dubbo", "shop.yaml", tr.expand("dubbo: {registries: {nacos: {protocol: nacos, address: '<nacos>', registry-type: interface}}}")))
		},
	},

	{
		name: "group and version of a service", provider: "provider: {services: {Order: {group: sales, version: '1.0', weight: 50}}}",
		caller: "consumer: {references: {Order: {group: sales, version: '1.0'}}}",
	},
	{
		name: "filters and strategies", provider: "provider: {services: {Order: {filter: 'echo,pshutdown', warmup: '60'}}}",
		caller: "consumer: {references: {Order: {filter: cshutdown, cluster: failfast, loadbalance: roundrobin, retries: '0', sticky: true}}}",
	},
	{name: "two protocols", provider: "protocols: {dubbo: {name: dubbo, port: '<other port>'}}", registry: byApplication}, // an ip would collide with the metadata service

	{name: "settings of the stop", both: `shutdown: {timeout: 20s, step-timeout: 5s, notify-timeout: 1s, consumer-update-wait-time: 1s,
  offline-request-window-timeout: 1s, closing-invoker-expire-time: 5s, reject-handler: default}`},
	{name: "no signal handler", both: "shutdown: {internal-signal: false}", reasons: []*reason{handlesSignal}},
}

// rulesRows are about the search for the rules.
var rulesRows = []row{
	{
		name: "only direct URLs", both: noRegistry, caller: directURL, flags: []string{shortDeadline},
		registers: noRegistration, lacksRules: true, reasons: []*reason{needsNacosForItsColour},
	},
	{
		name: "warm-up after a reference to another namespace", providerFlags: []string{"-refers=User", "-warm-up=6s"},
		provider: otherRegistry("address: '<nacos>', namespace: live") + "provider: {registry-ids: [nacos]}\n" +
			"consumer: {check: false, references: {User: {interface: shop.User, protocol: tri, registry-ids: [other]}}}",
	},
	{
		name: "address N/A", registry: "address: N/A, " + onlyRegistry, caller: directURL, env: []string{noColour},
		registers: noRegistration, lacksRules: true,
	},
	{name: "direct URL next to a registry", caller: directURL, lacksRules: true},
	{name: "no reference", caller: "consumer: null", refers: " ", lacksRules: true},
	{name: "direct URL and an address of the rules", caller: directURL, flags: []string{shortDeadline}, env: []string{nacosAddress}},
	{name: "local", env: []string{local, noColour}, lacksRules: true, reasons: []*reason{stopsLocalAtOnce}},
	{name: "local switched off", env: []string{"BLUE_GREEN_LOCAL=false"}},
	{name: "client before Start", flags: []string{"-early"}},
	{name: "client before Start and an address of the rules", flags: []string{"-early"}, env: []string{nacosAddress}},
	{name: "no channel", lacksChannel: true},
	{name: "no channel by application", registry: byApplication, lacksChannel: true},
	{name: "no channel and no colour", lacksChannel: true, env: []string{noColour}},
	{name: "rules in another Nacos", env: []string{"BLUE_GREEN_NACOS_ADDR=<second>"}, channelIn: "second/public"},
	{name: "rules in another namespace", env: []string{"BLUE_GREEN_NACOS_NAMESPACE=live"}, channelIn: "nacos/live"},
	{name: "two registries", both: otherRegistry("address: '<second>'"), registers: 2},
	{name: "two registries, and the channel in the second", both: otherRegistry("address: '<second>'"), registers: 2, channelIn: "second/public"},
	{
		name: "test process with an unused registry of live", registry: "namespace: test, " + onlyRegistry, channelIn: "nacos/live",
		neighbour: "registries: {nacos: {namespace: live}}", registers: 2,
		caller: otherRegistry("address: '<nacos>', namespace: live") + "consumer: {registry-ids: [nacos]}",
	},
	{
		name: "test process that also calls live", registry: "namespace: test, " + onlyRegistry, channelIn: "nacos/live",
		neighbour: "registries: {nacos: {namespace: live}}", registers: 2, refers: "Order User",
		caller: otherRegistry("address: '<nacos>', namespace: live") +
			"consumer: {references: {Order: {registry-ids: [nacos]}, User: {interface: shop.User, protocol: tri, registry-ids: [other]}}}",
	},
}

// otherProtocolRows use grpc-go and net/http. The plain program has the address of its provider.
var otherProtocolRows = func() (rows []row) {
	outages := [][]*reason{grpcGo: {waitsForRules}, netHTTP: nil} // an HTTP call outside a request does not wait
	for _, p := range []protocol{grpcGo, netHTTP} {
		discovers, withNacos := []string{"-discovers"}, []string{nacosAddress}
		for _, r := range []row{
			{name: "while Nacos is down", env: withNacos, prepare: stopNacos, registers: noRegistration, lacksRules: true, reasons: outages[p]},
			{
				name: "with a wrong password", env: []string{nacosAddress, "BLUE_GREEN_NACOS_USERNAME=shop", "BLUE_GREEN_NACOS_PASSWORD=wrong"},
				flags: discovers, prepare: requireLogin, order: together, cause: loginRefusal, reasons: []*reason{needsNacosSettings},
			},
			{name: "with dubbo-go linked and no Nacos", linksDubbo: true, registers: noRegistration, lacksRules: true},
			{
				name: "with dubbo-go linked and a lost address of Nacos", linksDubbo: true, flags: discovers, order: together, lacksRules: true,
				cause: "BLUE_GREEN_NACOS_ADDR", reasons: []*reason{needsNacosSettings},
			},
			{name: "with ten busy jobs at the stop", env: withNacos, flags: discovers, jobs: 10},
			{name: "local", env: []string{local, noColour}, providerFlags: discovers, registers: noRegistration, lacksRules: true},
			{name: "through Nacos", env: withNacos, flags: discovers},
			{name: "through Nacos without a channel", env: withNacos, flags: discovers, lacksChannel: true},
			{name: "to a fixed address", env: withNacos, flags: []string{shortDeadline}, registers: noRegistration},
			{name: "without an address of Nacos", registers: noRegistration, cause: "BLUE_GREEN_NACOS_ADDR", reasons: []*reason{needsNacosSettings}},
			{name: "with a port in use", env: withNacos, flags: discovers, refers: " ", prepare: occupyPort, failsWithoutSDK: true, cause: "address already in use"},
		} {
			r.name, r.protocol = p.String()+" "+r.name, p
			rows = append(rows, r)
		}
	}
	return rows
}()
