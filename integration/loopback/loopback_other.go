//go:build !linux

package loopback

import (
	"errors"
	"syscall"
)

// newNetwork returns an error, because only Linux has network namespaces.
func newNetwork() (*syscall.SysProcAttr, error) {
	return nil, errors.New("network namespaces need Linux")
}

// loopbackUp has no effect.
func loopbackUp() error { return nil }
