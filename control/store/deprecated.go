package store

import (
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// WithPatience is the former name of [WithRetryTimeout].
//
// Deprecated: use [WithRetryTimeout].
func WithPatience(d time.Duration) Option { return WithRetryTimeout(d) }

// Judge is the former name of [RevocationReasons].
//
// Deprecated: use [RevocationReasons].
func Judge(c *Certificate, ch *sdk.Channel, reports []sdk.Report) []Hold {
	return RevocationReasons(c, ch, reports)
}
