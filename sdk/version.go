package sdk

// Version is the version of this module, as in [Report.SDK]. The build information cannot give it, because it has none for
// a replaced module. Between two releases, it is the number of the next one.
const Version = "0.11.0"
