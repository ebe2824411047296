package harness

// Rotate gives each of these nodes the addresses of the next one, and the last node those of the first. The nodes
// must not run.
func (c *Cluster) Rotate(nodes ...*Node) {
	c.t.Helper()
	for _, n := range nodes {
		if n.Running() {
			c.t.Fatalf("%s runs", n.ID)
		}
	}
	for i := range len(nodes) - 1 {
		a := nodes[i]
		b := nodes[i+1]
		a.HTTP, a.GRPC, a.Raft, a.Gossip, b.HTTP, b.GRPC, b.Raft, b.Gossip = b.HTTP, b.GRPC, b.Raft, b.Gossip, a.HTTP, a.GRPC, a.Raft, a.Gossip
		a.conn, b.conn = b.conn, a.conn
	}
	for _, n := range c.Nodes { // their lists of peers hold the new addresses
		n.writeSettings(c.settings(n))
	}
}
