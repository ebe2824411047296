// Package node has the commands that run or check a node: server, dev, config, health, and the hidden child processes.
package node
