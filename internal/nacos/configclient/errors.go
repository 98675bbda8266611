package configclient

import (
	"errors"
	"regexp"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
)

// Codes in the answers of the gRPC port.
const (
	codeNoDocument = 300
	codeForbidden  = 403
)

// Failures of the database of Nacos. They replace the server's message, which has a whole SQL statement
// and may quote the document.
var (
	ErrReadOnly   = message.DeclareError("nacos.read-only.v2", "its database is read-only")
	ErrNoDatabase = message.DeclareError("nacos.no-database.v2", "it cannot reach its database")

	errCharacter = message.DeclareError("nacos.character.v2", "the database of Nacos cannot store a character of the text, such as an emoji; write it as an escape, or convert the tables to utf8mb4")
	errTooLong   = message.DeclareError("nacos.too-long.v2", "the name or the text is too long for the database of Nacos")
	errExists    = message.DeclareError("nacos.exists.v2", "the document already exists")
)

var databaseErrors = []struct {
	pattern *regexp.Regexp
	err     error
}{
	{regexp.MustCompile(`Incorrect string value`), errCharacter},
	{regexp.MustCompile(`Data too long|truncation error|Packet for query is too large`), errTooLong},
	{regexp.MustCompile(`Duplicate entry|duplicate key`), errExists},
	{regexp.MustCompile(`(?i)read[- ]only (option|transaction|mode)|is read-only`), ErrReadOnly},
	{regexp.MustCompile(`JDBC (Connection|commit|rollback)|Communications link failure|Connection is not available`), ErrNoDatabase},
}

func replaceDatabaseError(err error) error {
	for _, known := range databaseErrors {
		if known.pattern.MatchString(err.Error()) {
			return known.err
		}
	}
	return err
}

func hasCode(err error, code int) bool {
	answer, ok := errors.AsType[*refusal.Error](err)
	return ok && answer.Code == code
}

// IsForbidden reports whether the server has refused the login or the rights of the user.
func IsForbidden(err error) bool { return hasCode(err, codeForbidden) }

// IsUnstorable reports whether a publish has failed because of the document's name or text.
func IsUnstorable(err error) bool {
	return errors.Is(err, errCharacter) || errors.Is(err, errTooLong) || refusal.CauseOf(err) == refusal.Invalid
}
