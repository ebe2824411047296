package repository

import "bytes"

// These limit a baseCache. An entry counts with baseOverhead more than its content.
const (
	maxBaseBytes  = 16 << 10
	maxBasesBytes = 4 << 20
	baseOverhead  = 128
)

// baseCache has small objects that were unpacked. Similar files, such as those of a thousand layers, are chains of up to
// fifty deltas, which would otherwise be applied again for each file.
type baseCache struct {
	contents map[objectLocation][]byte
	bytes    int
}

// get returns an object's data that needs no release, or nil.
func (c *baseCache) get(p *storedPack, offset int64) *scratchFile {
	content, ok := c.contents[objectLocation{pack: p, offset: offset}]
	if !ok {
		return nil
	}
	return &scratchFile{at: bytes.NewReader(content), size: int64(len(content)), data: content}
}

// add caches an object's data if they are small. content may be nil.
func (c *baseCache) add(p *storedPack, offset int64, content *scratchFile) {
	if content == nil || content.data == nil || content.size > maxBaseBytes {
		return
	}
	if c.contents == nil || c.bytes > maxBasesBytes {
		*c = baseCache{contents: map[objectLocation][]byte{}}
	}
	c.contents[objectLocation{pack: p, offset: offset}] = content.data
	c.bytes += baseOverhead + len(content.data)
}
