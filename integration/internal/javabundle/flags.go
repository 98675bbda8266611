package javabundle

// JVMFlags returns the options for a JVM that runs for minutes on a small machine, followed by more.
// They reduce the CPU time of the start. The jars need no bytecode verification, because Resolve
// compares their checksums.
func JVMFlags(more ...string) []string {
	return append([]string{
		"-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:MetaspaceSize=128m", "-XX:-UsePerfData",
		"-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote",
		"-XX:+IgnoreUnrecognizedVMOptions", "-XX:+UseTransparentHugePages", // exists only on Linux
		"-XX:+DisplayVMOutputToStderr", "-Xlog:disable", // some programs answer on standard output
		"-Djava.net.preferIPv4Stack=true",
	}, more...)
}
