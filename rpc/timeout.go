package rpc

import (
	"strconv"
	"strings"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
)

// timeoutSection is the part of the report that internal/control/store reads to find out how long a call can last.
type timeoutSection struct{ ClientTimeout time.Duration }

// defaultTimeout is the timeout of dubbo-go's calls. Control assumes it, so it needs no report.
const defaultTimeout = 3 * time.Second

// Section implements sdk.SectionPart.
func (p adapterPart) Section() any {
	f := p.adapter.routers
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.longestCallTimeout <= defaultTimeout {
		return nil
	}
	return timeoutSection{f.longestCallTimeout}
}

// longestTimeout returns the longest timeout of a reference and of its methods.
func longestTimeout(reference *common.URL) (longest time.Duration) {
	reference.RangeParams(func(key, value string) bool {
		if key == constant.TimeoutKey || strings.HasPrefix(key, constant.MethodKeys+".") && strings.HasSuffix(key, "."+constant.TimeoutKey) {
			if _, err := strconv.Atoi(value); err == nil {
				value += "ms"
			}
			timeout, _ := time.ParseDuration(value) // an invalid value counts as none
			longest = max(longest, timeout)
		}
		return true
	})
	return longest
}
