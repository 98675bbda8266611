package dubbotest

import (
	"cmp"
	"path/filepath"
	"strconv"
	"strings"

	"dubbo.apache.org/dubbo-go/v3"
	"dubbo.apache.org/dubbo-go/v3/client"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/internal/test/login"
	"github.com/bluegreen-go/bluegreen/rpc"
	"github.com/bluegreen-go/bluegreen/rpc/dubboyaml"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// YAML configures a node that starts dubbo-go from a configuration file with dubbo.Load.
type YAML struct {
	Text string // content of the file; Config.Provide must name the same interfaces
	// InstallAddrs contains the registry addresses that Install gets; nil for those of the file.
	InstallAddrs []string
	// RulesAddr is the host:port of the Nacos with the rules; "" for that of Config.Registry.
	RulesAddr string
	// User and Password are for the Nacos with the rules, and for InstallAddrs. The file contains those of dubbo-go.
	User, Password string
	// CA, Cert, Key and Scheme configure TLS for all connections; "" for no TLS.
	CA, Cert, Key, Scheme string
}

// registries returns the registries that Install gets.
func (n *node) registries() (list []rpc.Registry, err error) {
	y := n.cfg.YAML
	if y == nil {
		list = []rpc.Registry{n.registry()}
		for i, address := range n.cfg.ExtraRegistries {
			r := list[0]
			r.Address, r.CacheDir = address, r.CacheDir+strconv.Itoa(i+1)
			list = append(list, r)
		}
		return list, nil
	}
	for _, address := range y.InstallAddrs {
		list = append(list, rpc.Registry{Address: address, Username: y.User, Password: y.Password})
	}
	if list == nil {
		if list, err = dubboyaml.Registries(dubbo.WithBytes([]byte(y.Text))); err != nil {
			return nil, err
		}
	}
	for i := range list {
		r := &list[i]
		r.CacheDir = filepath.Join(n.cfg.Dir, "naming"+strconv.Itoa(i))
		r.LogDir = filepath.Join(n.cfg.Dir, "log")
		r.TLS, r.Scheme = y.tls(), y.Scheme
	}
	return list, nil
}

func (y *YAML) tls() constant.TLSConfig {
	return constant.TLSConfig{Enable: y.CA != "", CaFile: y.CA, CertFile: y.Cert, KeyFile: y.Key}
}

// rulesConfig returns the configuration of the Nacos with the rules.
func (n *node) rulesConfig() nacos.Config {
	cfg := nacos.Config{
		Address: cmp.Or(n.cfg.RulesAddr, n.cfg.Registry), Group: n.cfg.RulesGroup, Username: login.User, Password: login.Password,
		CacheDir: filepath.Join(n.cfg.Dir, "cache"), LogDir: filepath.Join(n.cfg.Dir, "log"),
	}
	if y := n.cfg.YAML; y != nil {
		cfg.Username, cfg.Password, cfg.TLS, cfg.Scheme = y.User, y.Password, y.tls(), y.Scheme
		cfg.Address = cmp.Or(y.RulesAddr, cfg.Address)
	}
	return cfg
}

// startFromFile starts dubbo-go with the configuration file. The ID of a reference there is the last part of its interface.
func (n *node) startFromFile() error {
	for _, iface := range n.cfg.Provide {
		dubbo.SetProviderServiceWithInfo(&Echo{node: n}, serviceInfo(iface))
	}
	for _, iface := range n.cfg.Consume {
		dubbo.SetConsumerServiceWithInfo(&Echo{node: n, iface: iface[strings.LastIndex(iface, ".")+1:]}, &client.ClientInfo{
			InterfaceName: iface, MethodNames: []string{Method},
			ConnectionInjectFunc: func(_ any, conn *client.Connection) { n.stubs[iface] = conn },
		})
	}
	if err := dubbo.Load(dubbo.WithBytes([]byte(n.cfg.YAML.Text + n.shutdownYAML()))); err != nil {
		return err
	}
	if len(n.cfg.Provide) == 0 {
		return nil
	}
	return waitListening(n.cfg.Port, nil)
}
