package sdk

// version is the version of this SDK, for [Report.SDK]. The build information cannot give it, because it has none for
// a replaced module. Between two releases, it is the number of the next one.
const version = "0.11.0"
