package javarule

import (
	"encoding/json"
	"fmt"
)

// DubboVersion returns the version of Dubbo in the metadata of an instance, or "" if it has none. The record of an
// application has it only while the application serves its own metadata, which is the default.
func DubboVersion(metadata map[string]string) string {
	if version := metadata["release"]; version != "" {
		return version
	}
	var params struct{ Release string }
	_ = json.Unmarshal([]byte(metadata["dubbo.metadata-service.url-params"]), &params) // invalid counts as absent
	return params.Release
}

// IgnoresRules reports whether a version is one of Java Dubbo before 3.2. These have no conditions on attachments.
// They also copy the labels of the caller over those of each provider, so that all providers match the caller's
// colour: 2.7 always, and 3.1 with its default discovery.
func IgnoresRules(version string) bool {
	var major, minor int
	_, err := fmt.Sscanf(version, "%d.%d", &major, &minor)
	return err == nil && (major < 3 || major == 3 && minor < 2)
}
