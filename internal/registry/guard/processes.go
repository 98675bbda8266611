package guard

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/instancelist"
	"github.com/bluegreen-go/bluegreen/registry"
)

// timestampMetadataKey is the key under which Dubbo registers the time of its start, in Unix milliseconds.
const timestampMetadataKey = "timestamp"

const (
	// vacancyDelay is how long the registry must show no instance before that proves anything. After an outage
	// of Nacos, the instances need some seconds to register again.
	vacancyDelay = 30 * time.Second
	// absenceMemory is how long an instance with a timestamp can be absent, and return with its known start.
	absenceMemory = time.Hour
	// minTimestamp is a time in 2001. A smaller timestamp is not in milliseconds, and only tells runs apart.
	minTimestamp = 1e12
)

// processTracker recognises the processes behind the instances of one colour, and their restarts. It does no
// I/O, and is not safe for concurrent use.
type processTracker struct {
	service     string
	byAddress   map[string]*externalProcess // nil before the first read
	vacantSince time.Time                   // zero unless the last read has shown that no instance runs
}

// externalProcess is one run of a program at one address. It has an instance in each of its records.
type externalProcess struct {
	instancelist.Instance

	timestamps   []int64 // of its instances; each record has its own
	lastSeen     time.Time
	isRegistered bool
}

// observe takes the plans of all records, after a complete read.
func (t *processTracker) observe(plans []Plan, now time.Time) {
	isFirstRead := t.byAddress == nil
	if isFirstRead {
		t.byAddress = map[string]*externalProcess{}
	}
	seen, hasUncolored := map[string][]Instance{}, false
	for _, p := range plans {
		hasUncolored = hasUncolored || len(p.Uncoloured) > 0
		for _, s := range p.Steps {
			if s.Instance.Healthy {
				seen[s.Instance.Address()] = append(seen[s.Instance.Address()], s.Instance)
			}
		}
	}
	for address, p := range t.byAddress {
		p.isRegistered = len(seen[address]) > 0
		mayReturn := len(p.timestamps) > 0 && now.Sub(p.lastSeen) < absenceMemory
		if !p.isRegistered && !mayReturn {
			delete(t.byAddress, address)
		}
	}
	for address, instances := range seen {
		t.update(address, instances, now, isFirstRead)
	}
	switch {
	case len(seen) > 0 || hasUncolored: // an instance without a colour may serve in place of this colour
		t.vacantSince = time.Time{}
	case t.vacantSince.IsZero():
		t.vacantSince = now
	}
}

// update records the instances at one address.
func (t *processTracker) update(address string, instances []Instance, now time.Time, isFirstRead bool) {
	version, timestamps := readVersionAndTimestamps(instances)
	p := t.byAddress[address]
	if p == nil || !p.isSameRun(version, timestamps) {
		// The host's clock may be wrong, so its timestamp counts only if the guard has not seen the start.
		start, run := now.UnixMilli(), now.UnixMilli()
		if len(timestamps) > 0 {
			run = slices.Max(timestamps)
		}
		if isFirstRead && run >= minTimestamp {
			start = min(start, run)
		}
		boot := sha256.Sum256(fmt.Append(nil, t.service, " ", address, " ", run))
		p = &externalProcess{Address: address, Boot: hex.EncodeToString(boot[:6]), Start: start}
		t.byAddress[address] = p
	}
	for _, timestamp := range timestamps {
		if !slices.Contains(p.timestamps, timestamp) {
			p.timestamps = append(p.timestamps, timestamp)
		}
	}
	p.Version = cmp.Or(version, p.Version)
	p.lastSeen, p.isRegistered = now, true
}

// isSameRun reports whether the instances at the address of p still belong to p. A process that stops removes
// its records one by one, so any of its timestamps may be the newest.
func (p *externalProcess) isSameRun(version string, timestamps []int64) bool {
	if len(timestamps) > 0 {
		return slices.Contains(p.timestamps, slices.Max(timestamps))
	}
	return version == p.Version || version == "" && len(p.timestamps) > 0
}

// readVersionAndTimestamps returns the version of the newest instance that has one, and all valid timestamps.
func readVersionAndTimestamps(instances []Instance) (version string, timestamps []int64) {
	versionTimestamp := int64(0)
	for _, i := range instances {
		timestamp, err := strconv.ParseInt(i.Metadata[timestampMetadataKey], 10, 64)
		if err == nil {
			timestamps = append(timestamps, timestamp)
		}
		if v := i.Metadata[registry.KeyVersion]; v != "" && (version == "" || timestamp > versionTimestamp) {
			version, versionTimestamp = v, timestamp
		}
	}
	return version, timestamps
}

// observeFailure takes a read that has failed. The known processes stay, because they have probably not changed.
func (t *processTracker) observeFailure() { t.vacantSince = time.Time{} }

// isVacant reports whether it is certain that the colour has no instance.
func (t *processTracker) isVacant(now time.Time) bool {
	return !t.vacantSince.IsZero() && now.Sub(t.vacantSince) >= vacancyDelay
}

// registered returns the processes of the last complete read, sorted by address.
func (t *processTracker) registered() (list []instancelist.Instance) {
	for _, address := range slices.Sorted(maps.Keys(t.byAddress)) {
		if p := t.byAddress[address]; p.isRegistered {
			list = append(list, p.Instance)
		}
	}
	return list
}

// version returns the version of the process at an address; "" if it is unknown.
func (t *processTracker) version(address string) string {
	if p := t.byAddress[address]; p != nil && p.isRegistered {
		return p.Version
	}
	return ""
}
