package address

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

// Parameters are the settings that Dubbo writes into the address of a Nacos registry.
type Parameters struct {
	Namespace            string
	Username, Password   string
	AccessKey, SecretKey string
	ContextPath          string
}

// CutParameters splits a text such as nacos://ops:secret@10.0.0.1:8848?namespace=live&backup=10.0.0.2:8848 into the
// addresses, which include those of backup, and the settings. Like Dubbo, it decodes no escapes. It ignores the other
// parameters of Dubbo, and returns an error for a name that looks misspelled. The error contains no value.
func CutParameters(text string) (addresses string, p Parameters, err error) {
	addresses, query, _ := strings.Cut(strings.TrimSpace(text), "?")
	if strings.Contains(addresses, "/#") { // the query belongs to a page of the console
		return addresses, p, nil
	}
	var backup string
	fields := map[string]*string{
		"namespace": &p.Namespace, "username": &p.Username, "password": &p.Password,
		"accesskey": &p.AccessKey, "secretkey": &p.SecretKey, "contextpath": &p.ContextPath, "backup": &backup,
	}
	for parameter := range strings.SplitSeq(query, "&") {
		name, setting, _ := strings.Cut(parameter, "=")
		if field := fields[strings.ToLower(name)]; field != nil {
			*field = setting
		} else if near := value.Nearest(name, "namespace", "username", "password", "backup"); near != "" {
			return "", Parameters{}, fmt.Errorf("the address has the unknown parameter %q; did you mean %s?", name, near)
		}
	}
	if rest, isDubbo := strings.CutPrefix(addresses, "nacos://"); isDubbo && strings.Contains(rest, "@") {
		at := strings.LastIndex(rest, "@")
		user, password, _ := strings.Cut(rest[:at], ":")
		addresses, p.Username, p.Password = "nacos://"+rest[at+1:], cmp.Or(p.Username, user), cmp.Or(p.Password, password)
	}
	if backup != "" {
		addresses += "," + backup
	}
	return addresses, p, nil
}
