package main

import (
	"sync"

	"github.com/honua-io/honua-gitops/test/lib/testports"
)

// reserved holds the ports that any benchmark has reserved. They are not released before the process exits, so no port
// is used twice.
var reserved struct {
	sync.Mutex
	blocks []*testports.Block
	used   int
}

// reserveAddress returns a loopback host:port for a server.
func reserveAddress() (string, error) {
	reserved.Lock()
	defer reserved.Unlock()
	next := reserved.used % testports.Size
	if next == 0 {
		block, err := testports.Reserve()
		if err != nil {
			return "", err
		}
		reserved.blocks = append(reserved.blocks, block)
	}
	reserved.used++
	return reserved.blocks[len(reserved.blocks)-1].Address(next), nil
}
