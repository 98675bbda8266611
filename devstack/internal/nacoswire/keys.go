package nacoswire

import "strings"

const (
	// PublicNamespace is the name of the default namespace. Clients may also use the empty string
	// for it.
	PublicNamespace = "public"
	// DefaultGroup is the group of services and configs without an explicit group.
	DefaultGroup = "DEFAULT_GROUP"

	defaultCluster = "DEFAULT"
	groupSeparator = "@@"
)

// ServiceKey identifies a service.
type ServiceKey struct {
	Namespace, Group, Name string
}

// NewServiceKey returns a key in which defaults replace empty values. A name of the form
// group@@name overrides group.
func NewServiceKey(namespace, group, name string) ServiceKey {
	if g, n, found := strings.Cut(name, groupSeparator); found {
		group, name = g, n
	}
	return ServiceKey{Namespace: namespaceOrDefault(namespace), Group: groupOrDefault(group), Name: name}
}

func (k ServiceKey) nameWithGroup() string { return k.Group + groupSeparator + k.Name }

// ConfigKey identifies a config.
type ConfigKey struct {
	Namespace, Group, DataID string
}

// NewConfigKey returns a key in which defaults replace empty values.
func NewConfigKey(namespace, group, dataID string) ConfigKey {
	return ConfigKey{Namespace: namespaceOrDefault(namespace), Group: groupOrDefault(group), DataID: dataID}
}

func namespaceOrDefault(namespace string) string {
	if namespace == "" {
		return PublicNamespace
	}
	return namespace
}

func groupOrDefault(group string) string {
	if group == "" {
		return DefaultGroup
	}
	return group
}

// isValidName reports whether a data ID or a group contains only characters that Nacos accepts.
func isValidName(s string) bool {
	if s == "" {
		return false
	}
	for _, r := range s {
		switch {
		case r >= '0' && r <= '9', r >= 'a' && r <= 'z', r >= 'A' && r <= 'Z':
		case strings.ContainsRune("_-.:", r):
		default:
			return false
		}
	}
	return true
}
