package sim

// looks makes a linearizable read on one of the nodes, and schedules the next one.
func (w *world) looks() {
	if w.calm {
		return
	}
	w.after(w.between(200, 2000), w.looks)
	pick(w, w.nodes).look()
}

// look makes a linearizable read on the node. The result has to include everything that anyone was
// told of before (I8).
func (n *node) look() {
	if w := n.w; n.up && !w.calm && w.happens("linearizable reads") {
		floor := w.book.shown
		n.linearize(func() { w.book.read(n, floor) })
	}
}

// askDeposed reads from a deposed leader again and again until it learns that it was deposed. It
// also reads from other nodes, which may already show a newer state.
func (t *tenure) askDeposed() {
	t.after(t.n.w.between(20, 200), func() {
		t.n.look()
		pick(t.n.w, t.n.w.nodes).look()
		t.askDeposed()
	})
}

// linearize calls then once the node's state includes everything that was committed when the read
// began. If a message is lost on the way, the read is never answered.
func (n *node) linearize(then func()) {
	w := n.w
	reached := func(index uint64) { n.await(func() bool { return n.plantCurrent() || n.applied >= index }, then) }
	if n.tenure != nil {
		n.confirm(reached)
		return
	}
	var leaders []*node // in a partitioned cluster two nodes may think that they lead
	for _, l := range w.nodes {
		if l.tenure != nil && w.connected(n, l) {
			leaders = append(leaders, l)
		}
	}
	if len(leaders) == 0 {
		return
	}
	l := pick(w, leaders)
	life := n.lives
	l.after(w.between(1, 20), func() {
		l.confirm(func(index uint64) {
			w.after(w.between(1, 20), func() {
				if n.up && n.lives == life && w.connected(n, l) {
					reached(index)
				}
			})
		})
	})
}

// confirm notes the index of what is committed. It calls then with it if a majority confirms
// afterwards that no other node leads. See Ongaro, Consensus: Bridging Theory and Practice, section
// 6.4.
func (n *node) confirm(then func(index uint64)) {
	w := n.w
	if n.tenure == nil {
		return
	}
	term := n.tenure.term
	index := n.disk.stored
	n.after(w.between(1, 60), func() {
		if n.plantVerified() || (w.raft.leader == n && w.raft.term == term && w.quorum(n)) {
			then(index)
		} else {
			w.count("reads that a stale leader refused")
		}
	})
}

// acknowledgedAt notes that somebody was told of the state at an index. Reads that begin later have
// to include it.
func (b *book) acknowledgedAt(index uint64) { b.shown = max(b.shown, index) }

// read checks the state with which a node answers a linearizable read (I8).
func (b *book) read(n *node, floor uint64) {
	index := n.store.State().Index()
	if index < floor {
		b.w.broken("I8", "%s answers with the state of %d, and %d was known before it was asked", n.id, index, floor)
	}
	b.w.count("linearizable reads answered")
	b.acknowledgedAt(index)
}

// neverBack checks that a process never shows an older state than before (I9).
func (b *book) neverBack(n *node) {
	index := n.plantOlder(n.store.State().Index())
	if index < n.shown {
		b.w.broken("I9", "%s shows the state of %d after that of %d", n.id, index, n.shown)
	}
	n.shown = index
}
