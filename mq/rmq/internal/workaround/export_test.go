package workaround

import (
	"reflect"
	"sync"
	"testing"

	"github.com/apache/rocketmq-client-go/v2"
)

// SimulateUnknownVersion makes the linked version of the client unknown until the test ends.
func SimulateUnknownVersion(t *testing.T) {
	known := library
	library = known.WithOtherShape()
	t.Cleanup(func() { library = known })
}

// HeartbeatsContainGroup reports whether the heartbeats of the producer's client name the group.
func HeartbeatsContainGroup(p rocketmq.TransactionProducer, group string) bool {
	client := structField(structField(reflect.ValueOf(p), "producer"), "client").Elem()
	_, ok := fieldPointer[sync.Map](structField(client, "producerMap")).Load(group)
	return ok
}

// CurrentListener returns the current listener of the producer, whatever the version of the client.
func CurrentListener(p rocketmq.TransactionProducer) any {
	return *findProducerInternals(reflect.ValueOf(p)).Listener
}

// SuspendHeartbeats blocks the periodic heartbeats of a producer's client until the test ends.
func SuspendHeartbeats(t *testing.T, p any) {
	producer := reflect.ValueOf(p)
	if inner := structField(producer, "producer"); inner.IsValid() {
		producer = inner
	}
	mu := fieldPointer[sync.Mutex](structField(structField(producer, "client").Elem(), "hbMutex"))
	mu.Lock()
	t.Cleanup(mu.Unlock)
}
