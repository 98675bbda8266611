// Defect: by application, dubbo-go v3.3.3 reads the tags of instances only from the first list, and
// drops them from each list that its subscription delivers. Calls without a tag then reach tagged
// instances, and calls that insist on a tag reach none.
//
// Workaround: an instance gets its tag back before dubbo-go compares it with a known one, and before
// dubbo-go connects to it.
//
// Obsolete when: the callback in nacosServiceDiscovery.AddListener sets the field Tag.

package workaround

import (
	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
)

// TagSource returns the tag that Nacos lists for an instance of an application, or "".
type TagSource func(instance *common.URL) string

func (tagOf TagSource) restore(instance *common.URL) {
	if instance.GetParam(constant.Tagkey, "") != "" {
		return
	}
	if tag := tagOf(instance); tag != "" {
		instance.SetParam(constant.Tagkey, tag)
	}
}

// RestoreInComparison returns a comparison that first restores the tag of the new URL.
func (tagOf TagSource) RestoreInComparison(equal common.CompareURLEqualFunc) common.CompareURLEqualFunc {
	return func(fresh, cached *common.URL, exclude ...string) bool {
		tagOf.restore(fresh)
		return equal(fresh, cached, exclude...)
	}
}

// RestoreInProtocol returns a protocol that restores the tag of each instance that it connects to.
func (tagOf TagSource) RestoreInProtocol(p base.Protocol) base.Protocol {
	return tagRestoringProtocol{p, tagOf}
}

type tagRestoringProtocol struct {
	base.Protocol
	tagOf TagSource
}

// Refer implements base.Protocol.
func (p tagRestoringProtocol) Refer(url *common.URL) base.Invoker {
	p.tagOf.restore(url)
	return p.Protocol.Refer(url)
}
