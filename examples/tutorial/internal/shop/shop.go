// Package shop has what both programs of the tutorials share: the business of the services, and customers.
// It contains nothing for blue-green releases.
package shop

import (
	"cmp"
	"errors"
	"log"
	"net"
	"os"
)

// version is the version that this process plays, so that the tutorials need only one build.
var version = cmp.Or(os.Getenv("SHOP_VERSION"), os.Getenv("BLUE_GREEN_VERSION"))

// Reserve is the work of the service stock. Version v3 has a bug.
func Reserve() (string, error) {
	if version == "v3" {
		return "", errors.New("unknown column 'reserved'")
	}
	return "stock " + version, nil
}

// Order is the work of the service order, after stock has answered.
func Order(reservation string) string { return "order " + version + ", " + reservation }

// Main runs the service that the program's argument names, on a free port.
func Main(services map[string]func(address *net.TCPAddr) error) {
	if len(os.Args) != 2 || services[os.Args[1]] == nil {
		log.Fatal("the argument must be gateway, order or stock")
	}
	listener, err := net.Listen("tcp", net.JoinHostPort(cmp.Or(os.Getenv("POD_IP"), "127.0.0.1"), "0"))
	if err == nil {
		err = listener.Close()
	}
	if err == nil {
		err = services[os.Args[1]](listener.Addr().(*net.TCPAddr))
	}
	if err != nil {
		log.Fatal(err)
	}
}
