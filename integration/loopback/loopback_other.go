//go:build !linux

package loopback

import (
	"errors"
	"syscall"
)

// newNetworkNamespaceAttr returns an error, because only Linux has network namespaces.
func newNetworkNamespaceAttr() (*syscall.SysProcAttr, error) {
	return nil, errors.New("network namespaces need Linux")
}

// enableLoopbackInterface has no effect.
func enableLoopbackInterface() error { return nil }
