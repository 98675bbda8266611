package nacos

import (
	"sync"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/config_client"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"
)

// watchers distributes changes of documents to all callbacks. nacos-sdk-go accepts only one
// callback per document and cannot replace it; it may even restore a cancelled one. So watchers
// listens to each document once and never stops.
type watchers struct {
	mu                sync.Mutex
	group             string
	client            config_client.IConfigClient // nil until connected
	callbacksByDataID map[string]map[int]func(string)
	nextWatcherID     int
	closed            bool
}

// Watch implements [sdk.Source]. It calls changed from any goroutine, possibly with an older
// content after a newer one. It does not call changed for the content that exists already.
// nacos-sdk-go can lose a change and delivers it only after five minutes; [sdk.Client] detects it
// earlier.
func (n *Nacos) Watch(dataID string, changed func(content string)) (func(), error) {
	stop, err := n.watchers.add(dataID, changed)
	if err != nil {
		return nil, err
	}
	if err := n.configClient.Start(); err != nil {
		stop()
		return nil, err
	}
	return stop, nil
}

func (w *watchers) add(dataID string, changed func(string)) (stop func(), err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed {
		return nil, ErrClosed
	}
	if w.callbacksByDataID == nil {
		w.callbacksByDataID = map[string]map[int]func(string){}
	}
	if w.callbacksByDataID[dataID] == nil {
		if err := w.listen(dataID); err != nil {
			return nil, err
		}
		w.callbacksByDataID[dataID] = map[int]func(string){}
	}
	id := w.nextWatcherID
	w.nextWatcherID++
	w.callbacksByDataID[dataID][id] = changed
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		delete(w.callbacksByDataID[dataID], id)
	}, nil
}

// listen registers the callback of a document. The caller must hold mu. listen sends no request
// itself.
func (w *watchers) listen(dataID string) error {
	if w.client == nil {
		return nil
	}
	return w.client.ListenConfig(vo.ConfigParam{
		DataId: dataID, Group: w.group,
		OnChange: func(_, _, dataID, content string) { w.notifyCallbacks(dataID, content) },
	})
}

// connect starts to listen to all documents that are already watched.
func (w *watchers) connect(group string, client config_client.IConfigClient) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.group, w.client = group, client
	for dataID := range w.callbacksByDataID {
		if err := w.listen(dataID); err != nil {
			w.client = nil
			return err
		}
	}
	return nil
}

func (w *watchers) notifyCallbacks(dataID, content string) {
	w.mu.Lock()
	calls := make([]func(string), 0, len(w.callbacksByDataID[dataID]))
	for _, c := range w.callbacksByDataID[dataID] {
		calls = append(calls, c)
	}
	closed := w.closed
	w.mu.Unlock()
	if closed {
		return
	}
	for _, c := range calls {
		c(content)
	}
}

func (w *watchers) close() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.closed = true
}
