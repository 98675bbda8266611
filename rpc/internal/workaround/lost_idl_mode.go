// Defect: by application, dubbo-go v3.3.3 does not tell callers that a triple service has no protobuf
// definition. A caller from Client.Dial then takes the invoker for old stubs, and each call fails
// with "wrapper codec: expected 1 params". By interface, the same call works.
//
// Workaround: the provider adds the parameter to its metadata, for all callers.
//
// Obsolete when: info.IncludeKeys contains IDL-mode, or triple has no invoker for old stubs.

package workaround

import (
	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/metadata/info"
)

//nolint:staticcheck // they are deprecated, but dubbo-go v3.3.3 still reads them
const (
	idlModeKey     = constant.IDLMode
	defaultIDLMode = constant.IDL
)

// PublishIDLMode makes the metadata of the application contain the mode of its services. Call it before the
// first service is exported.
func PublishIDLMode() { info.IncludeKeys.Add(idlModeKey) }

// DropDefaultIDLMode removes the mode of a service with a definition. It means the same as none, but would
// replace the mode that a caller has set.
func DropDefaultIDLMode(service *common.URL) {
	if service.GetParam(idlModeKey, "") == defaultIDLMode {
		service.DelParam(idlModeKey)
	}
}
