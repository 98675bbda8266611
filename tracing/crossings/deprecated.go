package crossings

import "errors"

// ErrCompressed was returned for input that is compressed with zstd.
//
// Deprecated: [Read] decompresses it.
var ErrCompressed = errors.New("compressed with zstd: decompress it first, such as by zstd -dc")
