// Package client has moved to api/client.
package client

import "github.com/honua-io/honua-gitops/api/client"

// Aliases.
type (
	Client = client.Client
	Config = client.Config
	Error  = client.Error
)

// Aliases.
var (
	New            = client.New
	NewRequestID   = client.NewRequestID
	Message        = client.Message
	ReasonOf       = client.ReasonOf
	ErrRefused     = client.ErrRefused
	ErrNoLeader    = client.ErrNoLeader
	ErrTimeout     = client.ErrTimeout
	ErrUnreachable = client.ErrUnreachable
	Unknown        = client.Unknown
	NotExecuted    = client.NotExecuted
)
