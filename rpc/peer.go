package rpc

import (
	"crypto/sha256"
	"encoding/hex"
	"sync"
	"sync/atomic"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"

	"github.com/bluegreen-go/bluegreen/internal/registry/balance"
)

// peer holds the adapter's data about an instance. It is an attribute of the instance's URL, and
// lives as long as the URL.
type peer struct {
	load            balance.Load
	shortURL        atomic.Pointer[common.URL]
	requestInvoker  atomic.Pointer[shortURLInvoker] // the most recent invokers for requests and for responses
	responseInvoker atomic.Pointer[shortURLInvoker]
}

// peerAttribute is the name of the attribute.
const peerAttribute = "bluegreen.peer"

var peerMu sync.Mutex // held while a peer is created

// peerOf returns the data of the instance with the URL. It returns nil for an instance that
// dubbo-go has destroyed: all destroyed instances share one URL.
func peerOf(url *common.URL) *peer {
	if url == nil || url.Ip == "" && url.Location == "" {
		return nil
	}
	if v, ok := url.GetAttribute(peerAttribute); ok {
		p, _ := v.(*peer)
		return p
	}
	peerMu.Lock()
	defer peerMu.Unlock()
	if v, ok := url.GetAttribute(peerAttribute); ok {
		p, _ := v.(*peer)
		return p
	}
	p := &peer{}
	url.SetAttribute(peerAttribute, p)
	return p
}

// cachedShortURL returns the short URL. It returns the same pointer in every call.
func (p *peer) cachedShortURL(url *common.URL) *common.URL {
	if p.shortURL.Load() == nil {
		p.shortURL.CompareAndSwap(nil, makeShortURL(url))
	}
	return p.shortURL.Load()
}

// makeShortURL returns a short URL that identifies the same instance of the same service. dubbo-go's
// filter for graceful shutdown renders the URL in every call, to check whether the instance is
// about to stop. With all parameters sorted and escaped, this takes an eighth of the caller's time
// for a call.
func makeShortURL(url *common.URL) *common.URL {
	all := sha256.Sum256([]byte(url.String()))
	b := url.CloneWithParams([]string{constant.GroupKey, constant.VersionKey, constant.MeshClusterIDKey})
	b.SubURL = nil
	b.SetParam(constant.InterfaceKey, url.Service())
	b.Path = "/" + hex.EncodeToString(all[:12])
	return b
}

// shortURLInvoker is an invoker that returns the short URL.
type shortURLInvoker struct {
	base.Invoker
	url *common.URL
}

// GetURL returns the short URL.
func (b *shortURLInvoker) GetURL() *common.URL { return b.url }

// SetAvailable implements dubbo-go's AvailabilitySetter if the wrapped invoker does.
func (b *shortURLInvoker) SetAvailable(available bool) {
	if s, ok := b.Invoker.(base.AvailabilitySetter); ok {
		s.SetAvailable(available)
	}
}

// withShortURL returns the invoker with the peer's short URL. It caches the result in last, because the
// invoker of an instance hardly ever changes.
func (p *peer) withShortURL(last *atomic.Pointer[shortURLInvoker], invoker base.Invoker) base.Invoker {
	b := last.Load()
	if b == nil || b.Invoker != invoker {
		b = &shortURLInvoker{invoker, p.cachedShortURL(invoker.GetURL())}
		last.Store(b)
	}
	return b
}
