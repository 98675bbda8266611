package store

import "github.com/bluegreen-go/bluegreen/control/store/internal/configs"

// Configs returns the operations with which package run deploys the configuration documents of a
// channel. They need the backend of sdk/nacos. Programs use a plan with the field config instead.
func (s *Store) Configs(channel string) configs.Client { return configs.New(s.storage, channel) }
