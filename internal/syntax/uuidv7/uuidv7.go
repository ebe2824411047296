// Package uuidv7 writes and reads the time in a UUID of version 7 (RFC 9562). Request ids need the cluster's clock,
// whereas uuid.NewV7 always uses the machine's.
package uuidv7

import (
	"encoding/binary"
	"time"
	"uuid"
)

// New returns a UUID that has 48 bits of Unix time in milliseconds, followed by 74 random bits.
func New(now time.Time) string {
	id := uuid.NewV4()
	milliseconds := binary.BigEndian.AppendUint64(nil, uint64(now.UnixMilli()))
	copy(id[:6], milliseconds[2:])
	id[6] = 7<<4 | id[6]&0x0f // the version
	return id.String()
}

// UnixMilli returns the timestamp of a version 7 UUID in its hyphenated form, or false if text is anything else.
func UnixMilli(text string) (int64, bool) {
	id, err := uuid.Parse(text)
	isVersion7 := id[6]>>4 == 7 && id[8]>>6 == 0b10 // the second field is the variant
	if err != nil || len(text) != 36 || !isVersion7 {
		return 0, false
	}
	return int64(binary.BigEndian.Uint64(id[:8]) >> 16), true
}
