package ids

import (
	"regexp"
	"strings"
)

// userWordsPattern matches the words for what a gray rule selects.
const userWordsPattern = `(user|tenant|member|customer|client|account|merchant|用户|租户|会员|客户|商户|账号|帐号|账户)`

// Typical names of columns. They match the result of [normal].
var (
	// userIDHeaderPattern names the IDs of users or tenants.
	userIDHeaderPattern = regexp.MustCompile(`^(uid|open ?id|union ?id|` + userWordsPattern + ` ?(ids?|no|number|code|key|号|编号|编码|标识))$`)
	// genericIDHeaderPattern names IDs without saying of what.
	genericIDHeaderPattern = regexp.MustCompile(`^(ids?|key|编号)$`)
	// otherIDHeaderPattern names other values that are meant to identify something.
	otherIDHeaderPattern = regexp.MustCompile(`^(.* ids?|.*[^a-z]ids?|(order|org|shop|store|app|device|corp)ids?|uuid|guid|user ?name|` + userWordsPattern + `s?|.*(编号|编码|账号|帐号|标识)|工号)$`)
	// contactHeaderPattern names values that identify a subject if the table has no IDs.
	contactHeaderPattern = regexp.MustCompile(`^(e ?mail( address)?|(phone|mobile|tel|telephone)( no| number)?|login|` + userWordsPattern + ` ?(name|名|名称)|.*(手机|手机号|手机号码|电话|电话号码|邮箱))$`)
	// rowNumberHeaderPattern names the numbers of the rows.
	rowNumberHeaderPattern = regexp.MustCompile(`^(no|nr|n|row|rownum|row number|index|seq|s/n|序号|行号)$`)
	// nonIDHeaderPattern names common columns without IDs.
	nonIDHeaderPattern = regexp.MustCompile(`^((first |last |full |company )?name|company|city|country|region|status|amount|date|created( at)?|notes?|comment|姓名|名称|公司|城市|地区|状态|金额|日期|备注)$`)
)

var (
	camelCasePattern   = regexp.MustCompile(`([a-z])([A-Z])`)
	punctuationPattern = regexp.MustCompile(`[\s_.:：-]+`)
)

// maxColumnNameLength is the maximum length of a column's name, in bytes.
const maxColumnNameLength = 100

// normalizeColumnName returns the words of a name in lower case, with one space between them.
func normalizeColumnName(name string) string {
	if len(name) > maxColumnNameLength || isIDLike(name) {
		return ""
	}
	return strings.TrimSpace(punctuationPattern.ReplaceAllString(strings.ToLower(camelCasePattern.ReplaceAllString(name, "$1 $2")), " "))
}

func isIDColumnName(name string) bool {
	n := normalizeColumnName(name)
	return userIDHeaderPattern.MatchString(n) || genericIDHeaderPattern.MatchString(n) || otherIDHeaderPattern.MatchString(n)
}

func isContactColumnName(name string) bool {
	return contactHeaderPattern.MatchString(normalizeColumnName(name))
}

// isTypicalColumnName reports whether a text is a typical name of a column.
func isTypicalColumnName(name string) bool {
	return isIDColumnName(name) || isContactColumnName(name) || rowNumberHeaderPattern.MatchString(normalizeColumnName(name)) || nonIDHeaderPattern.MatchString(normalizeColumnName(name))
}
