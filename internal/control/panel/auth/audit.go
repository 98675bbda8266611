package auth

import (
	"fmt"
	"log/slog"
	"net/http"
)

// AuditLog records the actions of users.
type AuditLog struct{ Logger *slog.Logger }

// Record logs an action with its user, also if the action was refused.
func (l AuditLog) Record(r *http.Request, what string, attrs ...slog.Attr) {
	u := UserFromRequest(r)
	attrs = append([]slog.Attr{
		slog.String("what", what), slog.String("user", u.Name), slog.String("role", RoleFromRequest(r).String()),
		slog.String("from", ClientAddress(r)), slog.String("path", r.URL.Path),
	}, attrs...)
	if len(u.Grants) > 0 {
		attrs = append(attrs, slog.String("grants", fmt.Sprint(u.Grants)))
	}
	l.Logger.LogAttrs(r.Context(), slog.LevelInfo, "panel", attrs...)
}
