package private

import (
	"context"
	"net/http"
	"testing"

	"dubbo.apache.org/dubbo-go/v3/protocol/base"
)

// fakeInvoker has the fields of a triple invoker. TestConnectionOfRemovedInstanceIsClosed in package
// rpc uses a real one.
type fakeInvoker struct {
	base.Invoker
	watchCancel   context.CancelFunc
	clientManager struct {
		triClient struct {
			protocolClient struct{ HTTPClient http.Client }
		}
	}
}

func TestInvokerIsAccessibleOnlyInKnownVersion(t *testing.T) {
	invoker, want := &fakeInvoker{}, &http.Transport{}
	invoker.clientManager.triClient.protocolClient.HTTPClient.Transport = want
	if endWatch, transport, _ := TripleInvoker(invoker); endWatch != &invoker.watchCancel || transport != want {
		t.Errorf("known version: got %v and %v, want the fields of the invoker", endWatch, transport)
	}
	known := Library
	defer func() { Library = known }()
	Library = known.WithOtherShape()
	if endWatch, transport, _ := TripleInvoker(invoker); endWatch != nil || transport != nil {
		t.Errorf("unknown version: got %v and %v, want nil", endWatch, transport)
	}
}

func TestOnlyAChangedTripleInvokerIsAnError(t *testing.T) {
	partsOf := TripleInvoker
	type TripleInvoker struct{ base.Invoker }
	type GrpcInvoker struct{ base.Invoker }
	for invoker, wantErr := range map[base.Invoker]bool{&TripleInvoker{}: true, &GrpcInvoker{}: false} {
		if endWatch, _, err := partsOf(invoker); endWatch != nil || (err != nil) != wantErr {
			t.Errorf("%T: got %v and the error %v, want nil and an error: %t", invoker, endWatch, err, wantErr)
		}
	}
}
