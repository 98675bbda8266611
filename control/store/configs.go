package store

import "github.com/bluegreen-go/bluegreen/control/store/internal/configs"

// Configs returns the operations with which package run deploys the configuration documents of a
// channel. They need the backend of sdk/nacos, and may change in any release.
func (s *Store) Configs(channel string) configs.Client { return configs.New(s.storage, channel) }
