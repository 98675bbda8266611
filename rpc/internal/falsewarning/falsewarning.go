// Package falsewarning lists the warnings and errors that dubbo-go v3.3.3 logs in a healthy process.
package falsewarning

import "strings"

// Matches reports whether dubbo-go logs the message although nothing is wrong.
func Matches(message string) bool {
	switch message {
	case "[Remoting][Getty] protocolConfig not found in URL attributes",
		`[Registry][Nacos] invalid weight value "0", using default 1.0, err=<nil>`:
		return true
	}
	return strings.HasPrefix(message, "client{peer:") && strings.HasSuffix(message, "} goroutine exit now.")
}
