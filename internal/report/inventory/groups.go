package inventory

import (
	"fmt"
	"math/bits"
)

// SubscriberSection is the name of the section with the values of mq.Subscriber.
const SubscriberSection = "mq subscribers"

// GroupStateSection is the name of the section with [GroupState]. A process with a part of this name also
// answers the requests of a migration.
const GroupStateSection = "mq state"

// GroupState is what a process has observed in the consumer groups of one subscriber.
type GroupState struct {
	Group string `json:"group"` // the base group
	// DeadLetters counts the messages that became dead letters in this process during Release.
	DeadLetters int64  `json:"deadLetters,omitempty"`
	Release     string `json:"release,omitempty"`
	// SampledDeadLetters is DeadLetters at the last periodic check.
	SampledDeadLetters int64 `json:"-"`
	// Referrals is zero unless this process has the old code.
	Referrals Referrals `json:"referrals,omitzero"`
	// Unattended lists the groups that have had no member for a while, and whose backlog has grown.
	Unattended []Backlog `json:"unattended,omitempty"`
	// Missing lists the groups that a broker lacks, and that the process cannot create.
	Missing []MissingGroup `json:"missing,omitempty"`
	// MembersWithoutSDK counts such members in the base group and its coloured groups. It is 0 unless the group is migrated.
	MembersWithoutSDK int `json:"membersWithoutSDK,omitempty"`
	// DeadLetterReaders lists the first few such readers that the brokers know.
	DeadLetterReaders []DeadLetterReader `json:"deadLetterReaders,omitempty"`
	// Preparation is nil unless the migration history names this process as the preparer of the group.
	Preparation *Preparation `json:"preparation,omitempty"`
}

// Referrals counts the ordered messages that have failed repeatedly on the new code, and then succeeded at their first
// attempt on the old code.
type Referrals struct {
	Messages int64  `json:"messages"`
	FirstID  string `json:"firstID,omitempty"`
}

// Backlog is the backlog of a consumer group without members.
type Backlog struct {
	Group    string `json:"group"`
	Messages int64  `json:"messages"`
	// Revision is that of the active channel at the last two reads of the brokers, or the older one; 0: there was none.
	Revision int64 `json:"revision,omitempty"`
}

// MissingGroup is a consumer group that a broker lacks.
type MissingGroup struct {
	Group  string `json:"group"`
	Broker string `json:"broker"`
	Reason string `json:"reason"` // why the process cannot create it
}

// Preparation is the answer of a process to a revision of the migration history.
type Preparation struct {
	Revision int64  `json:"revision"`
	Error    string `json:"error,omitempty"`
}

// IsEmpty reports whether the process has observed nothing.
func (s GroupState) IsEmpty() bool {
	return s.Preparation == nil && s.DeadLetters == 0 && s.Referrals.Messages == 0 && len(s.Unattended) == 0 && len(s.Missing) == 0 &&
		s.MembersWithoutSDK == 0 && len(s.DeadLetterReaders) == 0
}

// ChangeKey makes a counter cause a report only when it has doubled, or at a periodic check.
func (s GroupState) ChangeKey() string {
	key := fmt.Appendln(nil, s.Release, bits.Len64(uint64(s.DeadLetters)), s.SampledDeadLetters, s.Preparation, bits.Len64(uint64(s.Referrals.Messages)), s.MembersWithoutSDK, s.DeadLetterReaders)
	for _, b := range s.Unattended {
		key = fmt.Appendln(key, b.Group, b.Revision, bits.Len64(uint64(b.Messages)))
	}
	for _, m := range s.Missing {
		key = fmt.Appendln(key, m.Group, m.Broker)
	}
	return string(key)
}
