package ids

import (
	"regexp"
	"strings"
)

// subject matches the words for what a gray rule selects.
const subject = `(user|tenant|member|customer|client|account|merchant|用户|租户|会员|客户|商户|账号|帐号|账户)`

// Typical names of columns. They match the result of [normal].
var (
	// subjectID names the IDs of users or tenants.
	subjectID = regexp.MustCompile(`^(uid|open ?id|union ?id|` + subject + ` ?(ids?|no|number|code|key|号|编号|编码|标识))$`)
	// plainID names IDs without saying of what.
	plainID = regexp.MustCompile(`^(ids?|key|编号)$`)
	// otherID names other values that are meant to identify something.
	otherID = regexp.MustCompile(`^(.* ids?|.*[^a-z]ids?|(order|org|shop|store|app|device|corp)ids?|uuid|guid|user ?name|` + subject + `s?|.*(编号|编码|账号|帐号|标识)|工号)$`)
	// contact names values that identify a subject if the table has no IDs.
	contact = regexp.MustCompile(`^(e ?mail( address)?|(phone|mobile|tel|telephone)( no| number)?|login|` + subject + ` ?(name|名|名称)|.*(手机|手机号|手机号码|电话|电话号码|邮箱))$`)
	// rowNumber names the numbers of the rows.
	rowNumber = regexp.MustCompile(`^(no|nr|n|row|rownum|row number|index|seq|s/n|序号|行号)$`)
	// otherColumn names common columns without IDs.
	otherColumn = regexp.MustCompile(`^((first |last |full |company )?name|company|city|country|region|status|amount|date|created( at)?|notes?|comment|姓名|名称|公司|城市|地区|状态|金额|日期|备注)$`)
)

var (
	camelCase   = regexp.MustCompile(`([a-z])([A-Z])`)
	punctuation = regexp.MustCompile(`[\s_.:：-]+`)
)

// maxName is the maximum length of a column's name, in bytes.
const maxName = 100

// normal returns the words of a name in lower case, with one space between them.
func normal(name string) string {
	if len(name) > maxName || isIDLike(name) {
		return ""
	}
	return strings.TrimSpace(punctuation.ReplaceAllString(strings.ToLower(camelCase.ReplaceAllString(name, "$1 $2")), " "))
}

func isIDName(name string) bool {
	n := normal(name)
	return subjectID.MatchString(n) || plainID.MatchString(n) || otherID.MatchString(n)
}

func isContactName(name string) bool { return contact.MatchString(normal(name)) }

// isColumnName reports whether a text is a typical name of a column.
func isColumnName(name string) bool {
	return isIDName(name) || isContactName(name) || rowNumber.MatchString(normal(name)) || otherColumn.MatchString(normal(name))
}

// shellWord returns a name in the form in which an operator types it after a flag.
func shellWord(name string) string {
	if strings.ContainsAny(name, " \t'\"$`\\()&;|<>*?#!") {
		return "'" + strings.ReplaceAll(name, "'", `'\''`) + "'"
	}
	return name
}
