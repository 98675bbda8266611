// Package catalog declares each kind of document in the group of the rules: its ID, who reads it,
// and how long it is valid. Backup, restore and publishing take their decisions from this table.
package catalog

import "strings"

// IDs of documents. One that ends with a dot is a prefix, and a name follows it.
const (
	Index       = "bluegreen.index"
	Channel     = "bluegreen.channel."
	List        = "bluegreen.list."
	Migrations  = "bluegreen.mq"
	VersionSet  = "bluegreen.line."
	VersionSets = "bluegreen.lines"
	Units       = "bluegreen.units."
	History     = "bluegreen.history."
	Hook        = "bluegreen.hook."
	Release     = "bluegreen.release."
	Archive     = "bluegreen.releases."
	Roster      = "bluegreen.roster."
	Certificate = "bluegreen.certificate."
	Runners     = "bluegreen.runners."
	Queue       = "bluegreen.queue"
	Goodbye     = "bluegreen.goodbye."
	Pins        = "bluegreen.pins."
	Capacity    = "bluegreen.capacity."
	SelfTest    = "bluegreen.selftest"
	Turn        = "turn."        // + the ID of the document whose writers take turns
	Lock        = Turn + "lock:" // + the ID of the document whose writers cannot read the database
)

// PageSeparator and a number follow the ID of a document that continues another one.
const PageSeparator = ":"

// Validity says how long a version of a document is true.
type Validity int

// The validities.
const (
	// Transient documents mean nothing after their writers have ended. No backup has them.
	Transient Validity = iota
	// UntilReplaced documents are outdated if a higher revision of them is known.
	UntilReplaced
	// UntilChannelChanges documents describe one revision of their channel.
	UntilChannelChanges
	// UntilReleaseMoves documents outlive changes of their channel's settings, but not the next step
	// of a release.
	UntilReleaseMoves
)

// Kind describes the documents with one ID or prefix.
type Kind struct {
	ID       string
	Validity Validity
	// IsFollowed means that processes act on each version that they receive.
	IsFollowed bool
	// IsRecoverable means that control may publish the copy in a process report. It must be false for
	// documents with a plan, because a plan has commands.
	IsRecoverable bool

	hasColorSuffix bool // the name is followed by a dot and a colour
}

var kinds = []Kind{
	{ID: Index, Validity: UntilReplaced, IsFollowed: true, IsRecoverable: true},
	{ID: Channel, Validity: UntilReplaced, IsFollowed: true, IsRecoverable: true},
	{ID: Migrations, Validity: UntilReplaced, IsFollowed: true, IsRecoverable: true},
	{ID: Pins, Validity: UntilReplaced, IsFollowed: true, IsRecoverable: true},
	{ID: List, Validity: UntilReplaced, IsFollowed: true},
	{ID: VersionSet, Validity: UntilReplaced, IsFollowed: true},
	{ID: VersionSets, Validity: UntilReplaced},
	{ID: Units, Validity: UntilReplaced},
	{ID: History, Validity: UntilReplaced},
	{ID: Hook, Validity: UntilReplaced},
	{ID: Archive, Validity: UntilReplaced},
	{ID: Release, Validity: UntilReleaseMoves},
	{ID: Roster, Validity: UntilChannelChanges},
	{ID: Certificate, Validity: UntilChannelChanges, hasColorSuffix: true},
	{ID: Runners, Validity: Transient},
	{ID: Queue, Validity: Transient},
	{ID: Capacity, Validity: Transient},
	{ID: Goodbye, Validity: Transient},
	{ID: SelfTest, Validity: Transient},
	{ID: Turn, Validity: Transient},
	{ID: "bluegreen.", Validity: UntilReplaced}, // last: a backup keeps the documents of newer versions
}

// KindOf returns the kind of a document. Documents of other programs have the zero Kind.
func KindOf(id string) Kind {
	for _, k := range kinds {
		if id == k.ID || strings.HasSuffix(k.ID, ".") && strings.HasPrefix(id, k.ID) {
			return k
		}
	}
	return Kind{}
}

// Name returns the name in the ID of a document of this kind, such as that of its channel.
func (k Kind) Name(id string) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(id, k.ID), PageSeparator)
	if k.hasColorSuffix {
		return name[:max(0, strings.LastIndex(name, "."))]
	}
	return name
}
