package javarule

import (
	"context"
	"strings"
)

// Store has the documents of the configuration group [Group]. Its writes fail unless the document has the content old.
type Store interface {
	Load(ctx context.Context, dataID string) (string, error)
	Publish(ctx context.Context, dataID, content, old string) error
	Remove(ctx context.Context, dataID, old string) error
}

// Replace replaces the rule old. "" stands for no rule.
func Replace(ctx context.Context, s Store, dataID, text, old string) error {
	if text == "" {
		return s.Remove(ctx, dataID, old)
	}
	return s.Publish(ctx, dataID, text, old)
}

// StoreOwnColor applies [editOwnColor] to the stored rule of an application. It writes only if that changes the rule.
func StoreOwnColor(ctx context.Context, s Store, application string, services []string) error {
	id := DataID(application)
	old, err := s.Load(ctx, id)
	if err != nil {
		return textJavaRule.NewError(id, Group, err)
	}
	next, err := editOwnColor(old, application, services)
	if err == nil && next != old {
		err = Replace(ctx, s, id, next, old)
	}
	if err != nil {
		return textJavaRule.NewError(id, Group, err)
	}
	return nil
}

// ApplicationOf returns the Dubbo application that has registered an instance in a record, or "" for an instance of
// another framework.
func ApplicationOf(record string, metadata map[string]string) string {
	switch {
	case strings.HasPrefix(record, "providers:"):
		return metadata["application"]
	case metadata["dubbo.endpoints"] != "":
		return record
	}
	return ""
}
