package registry

import (
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
	"unicode/utf16"

	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/registry/presence"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Metadata keys of an instance.
const (
	KeyService = "bg.service"
	KeyColor   = "bg.color"
	KeyLane    = "bg.lane"
	KeyVersion = "bg.version"
	KeyProto   = "bg.proto" // version of these keys
	KeyMark    = "bg.mark"  // the dubbo-go provider can tell callers with the SDK from others

	weightMetadataKey = "weight" // Dubbo's key
	// keyRestores marks a process that restores its registered weights when its service leaves the channel.
	keyRestores = "bg.restores"
)

// Proto is the value of [KeyProto].
const Proto = "1"

// metadataLimit is the default limit of Nacos for the metadata of one instance: the sum of the
// lengths of all keys and values in UTF-16 units. Nacos refuses longer metadata, and names that are
// too long, with ok=false and no error. nacos-sdk-go (v2.3.6) sends refused metadata again after a
// reconnect, so apply keeps to the limit before the record is sent.
const metadataLimit = 1024

// record is one registration of this process: a service name and its last registered state.
type record struct {
	service, group         string
	singleParam            *vo.RegisterInstanceParam      // as the framework registered it; exactly one of singleParam and batchParam is set
	batchParam             *vo.BatchRegisterInstanceParam // see singleParam
	presence               string                         // the value of [presence.MetadataKey]; "": none
	mustNotReplaceExisting bool                           // must not replace another record
	sentState              State                          // the last state that the server has confirmed
	isConfirmed            bool
	mayBeEnabled           bool      // a write may have enabled it, and no later write has certainly disabled it
	isRegistrationPending  bool      // needs a write whatever the rules say: the first one has failed, or peerWeight is new
	blocksReadiness        bool      // Nacos has refused the first write, and has confirmed none since
	writeErr               error     // of the last write
	writtenAt              time.Time // of the last write
	isDisableDeferred      bool      // stays enabled because the other colour has no live instance
	driftDescription       string    // the change by another client
	driftAddress           string    // the instance that driftDescription is about
	isDriftRepaired        bool      // the drift was already answered with a write
	loggedErrors           []string  // the errors that were logged since the last successful write; only the loop uses them
	edits                  consoleEdits
	mayHaveRuleState       bool // a write had a governed state, and no confirmed write has restored the registered one
	hasCheckedPeerWeights  bool // with the weights of other processes, since the last reconciliation

	takesPeerWeight bool // instances without a weight get peerWeight, and at least 1
	peerWeight      atomic.Int64
}

// maxLoggedFailures is the number of different errors of a record that are logged in one outage.
const maxLoggedFailures = 3

// logWrite logs each new error of a write, and the first success after an error.
func (r *record) logWrite(log *slog.Logger, err error) {
	switch {
	case err == nil && r.loggedErrors != nil:
		r.loggedErrors = nil
		log.Info("bluegreen: registry writes have recovered", "service", r.service)
	case err != nil && len(r.loggedErrors) < maxLoggedFailures && !slices.Contains(r.loggedErrors, err.Error()):
		r.loggedErrors = append(r.loggedErrors, err.Error())
		log.Warn("bluegreen: registry write failed", "service", r.service, "error", err)
	}
}

type recordKey struct{ group, service string }

// isProviderService reports whether the service name belongs to a provider.
func isProviderService(service string) bool {
	for _, other := range []string{"consumers:", "routers:", "configurators:"} {
		if strings.HasPrefix(service, other) {
			return false
		}
	}
	return true
}

// registeredParams returns the instances as the framework has registered them, in a new slice.
func (r *record) registeredParams() []vo.RegisterInstanceParam {
	if r.singleParam != nil {
		return []vo.RegisterInstanceParam{*r.singleParam}
	}
	return slices.Clone(r.batchParam.Instances)
}

// params returns the instances to send in the wanted state. It does not modify the framework's
// maps.
func (r *record) params(id sdk.Identity, want State) []vo.RegisterInstanceParam {
	given := r.registeredParams()
	for i := range given {
		if r.takesPeerWeight && given[i].Weight <= 0 {
			given[i].Weight = float64(max(1, r.peerWeight.Load()))
		}
		applyState(&given[i], id, want)
		if meta := given[i].Metadata; r.presence != "" && metadataLength(meta)+len(presence.MetadataKey)+len(r.presence) <= metadataLimit {
			meta[presence.MetadataKey] = r.presence
		}
	}
	return given
}

func applyState(p *vo.RegisterInstanceParam, id sdk.Identity, want State) {
	meta := maps.Clone(p.Metadata)
	if meta == nil {
		meta = map[string]string{}
	}
	if want.Governed {
		p.Enable = want.Enabled // dubbo-go 3.3.3 always registers with true
	}
	if want.setsWeights() {
		p.Weight = float64(want.Weight)
		meta[weightMetadataKey] = strconv.Itoa(want.MetaWeight)
		maps.DeleteFunc(meta, func(key, _ string) bool { return isMethodWeight(key) })
	}
	if id.Color != sdk.Neutral {
		meta[KeyColor], meta[keyRestores] = id.Color.String(), "1"
	}
	if id.Lane != "" {
		meta[KeyLane] = id.Lane
		if !isDubboRecord(meta) {
			p.Weight = 0 // the clients of Nacos skip such an instance, also for balancers that ignore weights
		}
	}
	meta[KeyService] = id.Service
	meta[KeyProto] = Proto
	if id.Version != "" {
		meta[KeyVersion] = id.Version
	}
	for _, optional := range []string{keyRestores, KeyMark} {
		if metadataLength(meta) > metadataLimit {
			delete(meta, optional)
		}
	}
	for _, optional := range []string{KeyVersion, KeyProto} {
		if metadataLength(meta) > metadataLimit && metadataLength(p.Metadata) <= metadataLimit {
			delete(meta, optional)
		}
	}
	p.Metadata = meta
}

// isDubboRecord reports whether metadata belong to an application or an interface of dubbo-go. Its callers
// replace the weight 0 of an instance by the default weight.
func isDubboRecord(meta map[string]string) bool {
	return meta["dubbo.metadata.revision"] != "" || meta["interface"] != ""
}

// isMethodWeight reports whether a key in dubbo-go's metadata is the weight of one method. Callers
// prefer this weight to that of the instance.
func isMethodWeight(key string) bool {
	return strings.HasPrefix(key, "methods.") && strings.HasSuffix(key, "."+weightMetadataKey)
}

// metadataLength returns the length of metadata as the server counts it.
func metadataLength(meta map[string]string) (n int) {
	for k, v := range meta {
		n += utf16Length(k) + utf16Length(v)
	}
	return n
}

func utf16Length(s string) (n int) {
	for _, r := range s {
		n += utf16.RuneLen(r)
	}
	return n
}

// isOutdated reports whether the record needs a write. This is also true during its first write.
func (r *record) isOutdated(want State) bool {
	return r.isRegistrationPending || (want.Governed || r.mayHaveRuleState) && (!r.isConfirmed || r.sentState != want)
}
