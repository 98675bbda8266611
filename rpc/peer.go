package rpc

import (
	"sync"

	"dubbo.apache.org/dubbo-go/v3/common"

	"github.com/bluegreen-go/bluegreen/internal/registry/balance"
)

// peer holds the adapter's data about an instance. It is an attribute of the instance's URL, and
// lives as long as the URL.
type peer struct{ load balance.Load }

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
