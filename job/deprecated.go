package job

// Item is the former name of [Shard].
type Item = Shard
