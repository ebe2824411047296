package geo

import "github.com/google/uuid"

// IsUUID reports whether text is a UUID in its hyphenated form, without braces or a prefix. It is case-insensitive.
func IsUUID(text string) bool { return len(text) == 36 && uuid.Validate(text) == nil }
