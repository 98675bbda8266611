//go:build !linux

package loopback

import "os"

// NewSpace returns an error, because only Linux has network namespaces.
func NewSpace() (*Space, error) { return nil, ErrNoSpace }

func within(_ *os.File, f func() error) error { return f() }

func ip(*os.File, ...string) error { return ErrNoSpace }

func enter(*os.File) (func() error, error) { return nil, ErrNoSpace }
