package crossings

import "errors"

// ErrCompressed was returned for input that is compressed with zstd.
//
// Deprecated: [Read] decompresses it.
var ErrCompressed = errors.New("the input is compressed with zstd: decompress it first, for example with zstd -dc")
