// Package uuid generates and parses UUIDs (RFC 9562). Unlike the common libraries, it takes the time of a version 7 UUID
// from the caller, so that simulated clocks work.
package uuid

import (
	"crypto/rand"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"time"
)

// NewV4 returns a random UUID.
func NewV4() string {
	var id [16]byte
	rand.Read(id[:]) // never fails
	return format(id, 4)
}

// NewV7 returns a UUID that has 48 bits of Unix time in milliseconds, followed by 74 random bits.
func NewV7(now time.Time) string {
	var id [16]byte
	binary.BigEndian.PutUint64(id[:8], uint64(now.UnixMilli())<<16)
	rand.Read(id[6:]) // never fails
	return format(id, 7)
}

// Valid reports whether text is a UUID of any version in its hyphenated form. It is case-insensitive.
func Valid(text string) bool {
	_, ok := parse(text)
	return ok
}

// UnixMilli returns the timestamp of a version 7 UUID, or false if text is anything else.
func UnixMilli(text string) (int64, bool) {
	id, ok := parse(text)
	if !ok {
		return 0, false
	}
	version, variant := id[6]>>4, id[8]>>6
	if version != 7 || variant != standardVariant {
		return 0, false
	}
	return int64(binary.BigEndian.Uint64(id) >> 16), true
}

const standardVariant = 0b10

func format(id [16]byte, version byte) string {
	id[6] = id[6]&0x0f | version<<4
	id[8] = id[8]&0x3f | standardVariant<<6
	return fmt.Sprintf("%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:])
}

func parse(text string) ([]byte, bool) {
	if len(text) != 36 || text[8] != '-' || text[13] != '-' || text[18] != '-' || text[23] != '-' {
		return nil, false
	}
	id, err := hex.DecodeString(text[:8] + text[9:13] + text[14:18] + text[19:23] + text[24:])
	return id, err == nil
}
