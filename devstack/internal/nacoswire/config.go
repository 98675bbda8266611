package nacoswire

import (
	"cmp"
	"crypto/md5" //nolint:gosec // the protocol compares configs by md5
	"encoding/hex"
	"errors"
	"path"
	"slices"
	"strings"
	"sync"
	"time"
)

var (
	errCASConflict = errors.New("Cas publish fail, server md5 may have changed.") //nolint:revive,staticcheck // the text clients match
	errBadName     = errors.New("invalid dataId or group")
	errNoConfig    = errors.New("config data not exist")
)

// Config is a stored config.
type Config struct {
	Key      ConfigKey
	Content  string
	MD5      string
	Type     string
	App      string
	Modified time.Time
	id       int
}

// configStore contains the configs and their listeners.
type configStore struct {
	clock *clock

	mu        sync.Mutex
	nextID    int
	items     map[ConfigKey]*Config
	listeners map[ConfigKey]map[*conn]string // the value is the namespace as the client wrote it
}

func newConfigStore(c *clock) *configStore {
	return &configStore{clock: c, items: map[ConfigKey]*Config{}, listeners: map[ConfigKey]map[*conn]string{}}
}

func md5Hex(content string) string {
	sum := md5.Sum([]byte(content)) //nolint:gosec // as above
	return hex.EncodeToString(sum[:])
}

func (s *configStore) get(k ConfigKey) (Config, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if item, ok := s.items[k]; ok {
		return *item, true
	}
	return Config{}, false
}

// publish stores c.Content. If a config exists and casMD5 is not empty, casMD5 must be the MD5 of
// the stored content. As in Nacos, casMD5 is ignored if no config exists, so an impossible MD5
// means "create, never replace".
func (s *configStore) publish(c Config, casMD5 string) error {
	if !isValidName(c.Key.DataID) || !isValidName(c.Key.Group) {
		return errBadName
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	old, exists := s.items[c.Key]
	if exists && casMD5 != "" && casMD5 != old.MD5 {
		return errCASConflict
	}
	c.MD5, c.Modified = md5Hex(c.Content), s.clock.now()
	if exists {
		c.id = old.id
	} else {
		s.nextID++
		c.id = s.nextID
	}
	s.items[c.Key] = &c
	if !exists || old.MD5 != c.MD5 {
		s.notifyListenersLocked(c.Key)
	}
	return nil
}

func (s *configStore) remove(k ConfigKey) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, ok := s.items[k]; !ok {
		return
	}
	delete(s.items, k)
	s.notifyListenersLocked(k)
}

func (s *configStore) notifyListenersLocked(k ConfigKey) {
	for c, tenant := range s.listeners[k] {
		c.queueConfigPush(k, tenant)
	}
}

// addListener registers c as a listener of the config. It reports whether the client's content is
// outdated, by its MD5 ("" if the client has no content).
func (s *configStore) addListener(c *conn, k ConfigKey, tenant, md5 string) (changed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !c.isClosed.Load() {
		if s.listeners[k] == nil {
			s.listeners[k] = map[*conn]string{}
		}
		s.listeners[k][c] = tenant
	}
	stored := ""
	if item, ok := s.items[k]; ok {
		stored = item.MD5
	}
	return stored != md5
}

func (s *configStore) removeListener(c *conn, k ConfigKey) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.removeListenerLocked(c, k)
}

func (s *configStore) removeListenerLocked(c *conn, k ConfigKey) {
	delete(s.listeners[k], c)
	if len(s.listeners[k]) == 0 {
		delete(s.listeners, k)
	}
}

// removeConn removes a closed connection from all listeners.
func (s *configStore) removeConn(c *conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for k := range s.listeners {
		s.removeListenerLocked(c, k)
	}
}

// handleConfigQuery selects configs. Empty fields match all values. If blur is true, an asterisk matches
// any text.
type configQuery struct {
	namespace, group, dataID string
	allowsWildcards          bool
}

func (q configQuery) matches(k ConfigKey) bool {
	return k.Namespace == namespaceOrDefault(q.namespace) && q.matchText(q.group, k.Group) && q.matchText(q.dataID, k.DataID)
}

func (q configQuery) matchText(pattern, s string) bool {
	if pattern == "" || pattern == s {
		return true
	}
	if !q.allowsWildcards || !strings.Contains(pattern, "*") {
		return false
	}
	matched, err := path.Match(pattern, s) // names contain no slash, so an asterisk matches any text
	return err == nil && matched
}

func (s *configStore) search(q configQuery) []Config {
	s.mu.Lock()
	defer s.mu.Unlock()
	var found []Config
	for k, item := range s.items {
		if q.matches(k) {
			found = append(found, *item)
		}
	}
	slices.SortFunc(found, func(a, b Config) int { return cmp.Compare(a.id, b.id) })
	return found
}
