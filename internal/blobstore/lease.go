package blobstore

import "io"

// Lease keeps files from being pruned while nothing else refers to them. It is safe for concurrent use.
type Lease struct {
	store  *Store
	hashes map[string]struct{} // guarded by the store's lock
}

// Lease returns a lease without files. The caller releases it.
func (s *Store) Lease() *Lease { return &Lease{store: s, hashes: map[string]struct{}{}} }

// Add keeps a file, whether the store has it already or gets it later.
func (l *Lease) Add(hash string) {
	l.store.mu.Lock()
	defer l.store.mu.Unlock()
	if _, known := l.hashes[hash]; !known {
		l.hashes[hash] = struct{}{}
		l.store.pins[hash]++
	}
}

// Has keeps a file, and reports whether the store has it whole.
func (l *Lease) Has(hash string) bool {
	l.Add(hash)
	return l.store.Verify(hash) == nil
}

// Retain is Has without a look at the disk.
func (l *Lease) Retain(hash string) bool {
	l.Add(hash)
	return l.store.Has(hash)
}

// Put is like Store.Put, and keeps the file.
func (l *Lease) Put(size int64, content io.Reader) (string, error) {
	return l.store.put(l, size, content)
}

// Write stores what a function writes, and keeps the file. It is Put for content whose size is not known.
func (l *Lease) Write(write func(io.Writer) error) (hash string, size int64, err error) {
	hash, err = l.store.create(l, func(w *writer) error {
		growing := &growingWriter{writer: w}
		defer func() { w.store.redeem(w.left) }()
		if err := write(growing); err != nil {
			return err
		}
		size = growing.size
		return w.file.Sync()
	})
	return hash, size, err
}

// Release gives up all files. A nil lease has none.
func (l *Lease) Release() {
	if l == nil {
		return
	}
	l.store.mu.Lock()
	defer l.store.mu.Unlock()
	for hash := range l.hashes {
		l.store.pins[hash]--
		if l.store.pins[hash] == 0 {
			delete(l.store.pins, hash)
		}
	}
	clear(l.hashes)
}
