package nacos

import (
	"context"
	"errors"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/nacos/configclient"
	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var errCannotWrite = message.DeclareError("nacos.cannot-write.v2", "Nacos answers but cannot write")

// explainFailedWrite returns the error for a publish after which the server still serves the old document.
func explainFailedWrite(cause error) error {
	switch {
	case configclient.IsUnstorable(cause), lacksRights(cause):
		return message.Because.NewError(sdk.ErrPermanent, cause)
	case refusal.ClassOf(cause) == refusal.Temporary:
		return cause
	case configclient.IsForbidden(cause), refusal.CauseOf(cause) == refusal.LoginRejected: // a server that restarts may not know its users yet
		return cause
	case errors.Is(cause, configclient.ErrReadOnly):
		return message.Because.NewError(errCannotWrite, cause)
	case errors.Is(cause, configclient.ErrNoDatabase): // possibly after the commit
		return uncertainError{message.Because.NewError(errCannotWrite, cause)}
	case status.Code(cause) == codes.DeadlineExceeded:
		return uncertainError{textSlowWrite.NewError(errCannotWrite, cause)}
	}
	return message.Because.NewError(ErrUncertain, cause)
}

// uncertainError is an [ErrUncertain] with a more helpful text.
type uncertainError struct{ error }

func (e uncertainError) Unwrap() []error { return []error{e.error, ErrUncertain} }

func lacksRights(err error) bool { return refusal.CauseOf(err) == refusal.NoRights }

// CheckWritable returns an error if Nacos answers reads but cannot write, as when its database is stopped or
// read-only. It changes nothing: it sends a publish of [catalog.SelfTest] with a comparison that must fail.
// It returns nil if it cannot tell, as for a user who may not write. It may take 3 s.
func (n *Nacos) CheckWritable(ctx context.Context) error {
	content, _ := n.Load(ctx, catalog.SelfTest)
	if content == "" { // the publish would create the document
		return nil
	}
	if cause := n.put(ctx, catalog.SelfTest, content, missingDocumentChecksum); cause != nil {
		if err := explainFailedWrite(cause); errors.Is(err, errCannotWrite) {
			return err
		}
	}
	return nil
}
