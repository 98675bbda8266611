// Package appconfig defines what processes and control exchange about the configuration documents of
// applications. They exchange only names and hashes, never content.
//
// During a release, a colour may have a pin for a document: the hash of an immutable copy that the
// colour reads. Without a pin, it reads the original.
package appconfig

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Defaults of Nacos.
const (
	DefaultNamespace = "public"
	DefaultGroup     = "DEFAULT_GROUP"
)

// Name identifies an original document.
type Name struct {
	Namespace string `yaml:"namespace" json:"namespace"`
	Group     string `yaml:"group" json:"group"`
	DataID    string `yaml:"dataId" json:"dataId"`
}

// NewName returns a name with the defaults of Nacos for an empty namespace or group.
func NewName(namespace, group, dataID string) Name {
	return Name{cmp.Or(namespace, DefaultNamespace), cmp.Or(group, DefaultGroup), dataID}
}

// String returns namespace/group/dataId.
func (n Name) String() string { return n.Namespace + "/" + n.Group + "/" + n.DataID }

// IsEncrypted reports whether Nacos encrypts the document. Releases do not support such documents.
func IsEncrypted(dataID string) bool { return strings.HasPrefix(dataID, "cipher-") }

// Hash returns the fingerprint of a content.
func Hash(content string) string {
	sum := sha256.Sum256([]byte(content))
	return hex.EncodeToString(sum[:8])
}

// Version identifies one content of a document.
type Version struct {
	Name `yaml:",inline"`

	Hash string `yaml:"hash" json:"hash"`
}

// CopyID returns the data ID of the copy, which is in the group of the original. Each channel has its
// own copies, so that it can delete them.
func (v Version) CopyID(channel string) string { return v.DataID + ".bg-" + channel + "-" + v.Hash }

// Group stores the documents of one group. store.Backend describes the methods.
type Group interface {
	Load(ctx context.Context, dataID string) (string, error)
	Publish(ctx context.Context, dataID, content, old string) error
	Remove(ctx context.Context, dataID, old string) error
}

// Inspector is a [Group] that can tell in advance whether it will replace a document with the content.
type Inspector interface {
	// FindObstacle changes nothing. err says why it could not check everything.
	FindObstacle(ctx context.Context, dataID, content string) (obstacle, err error)
	// Rehearse replaces the document with the same content, which no reader notices. It does nothing if it cannot
	// keep what the console shows about the document.
	Rehearse(ctx context.Context, dataID, content string) error
}

// Backend is a backend of the rules that also reaches the documents of applications.
type Backend interface {
	// ConfigGroup returns a group that publishes documents with the type, such as yaml.
	ConfigGroup(namespace, group, documentType string) (Group, error)
}

// Section is the name of the report's section that has one [Reader] for each document of a process.
const Section = "config"

// Reader is the state of one document in one process. Between releases, only Name and CanReload are set.
type Reader struct {
	Name

	CanReload bool    `json:"reloads,omitempty"`
	Fence     int64   `json:"fence,omitempty"`    // of the pins that the process has handled
	Wants     string  `json:"wants,omitempty"`    // the pin of its colour; "": the original
	Runs      string  `json:"runs,omitempty"`     // the pin that the application uses; "": the original
	Original  string  `json:"original,omitempty"` // the hash of the original, while there is a pin
	Problem   Problem `json:"problem,omitempty"`
}

// Problem says why a process does not use the content of its colour. It has no details, because the
// error of an application may quote values.
type Problem string

// The problems.
const (
	Refused    Problem = "refused"    // the application has returned an error, or has panicked
	Hangs      Problem = "hangs"      // the application has not returned from a reload
	Unreadable Problem = "unreadable" // the content is missing in Nacos, or cannot be read
)

// ErrNotApplied ends a wait for processes that have refused their content, or that hang.
var ErrNotApplied = message.DeclareError("obstacle.config-not-applied", "processes cannot apply the configuration")
