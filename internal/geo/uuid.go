package geo

import "uuid"

// IsUUID reports whether text is a UUID in its hyphenated form, without braces or a prefix. It is case-insensitive.
func IsUUID(text string) bool {
	_, err := uuid.Parse(text)
	return len(text) == 36 && err == nil
}
