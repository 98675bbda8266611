package job

// Item is the former name of [Shard].
//
// Deprecated: use [Shard].
type Item = Shard
