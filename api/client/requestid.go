package client

import (
	"time"

	"github.com/honua-io/honua-gitops/internal/syntax/uuidv7"
)

// NewRequestID returns a UUID of version 7: 48 bits of Unix time in milliseconds, then 74 random bits. The time says
// when the change was first requested.
func NewRequestID(now time.Time) string {
	return uuidv7.New(now)
}
