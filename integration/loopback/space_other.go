//go:build !linux

package loopback

import "os"

// NewSpace returns an error, because only Linux has network namespaces.
func NewSpace() (*Space, error) { return nil, ErrNoSpace }

func runInNamespace(_ *os.File, f func() error) error { return f() }

func runIPCommand(*os.File, ...string) error { return ErrNoSpace }

func enterNamespace(*os.File) (func() error, error) { return nil, ErrNoSpace }
