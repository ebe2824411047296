package admin

import (
	"encoding/base64"
	"encoding/binary"
	"hash/fnv"
	"iter"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// The limits of a page, in items and in bytes. A response must fit into the 4 MiB that gRPC clients accept by default.
const (
	defaultPage  = 50
	maxPage      = 1000
	maxPageBytes = 3 << 20
)

func pageSize(requested uint32) int {
	if requested == 0 {
		return defaultPage
	}
	return int(min(requested, maxPage))
}

// tokenFormat is the first byte of a token.
const tokenFormat = 1

// pageToken returns a token for the next page of a list, which begins after the
// item at a position. The token only works for the same request.
func pageToken(position uint64, filters ...string) string {
	b := append([]byte{tokenFormat}, fingerprint(filters)...)
	return base64.RawURLEncoding.EncodeToString(binary.BigEndian.AppendUint64(b, position))
}

// pagingFields select no items: they may differ between the pages of a list, or name the list itself.
var pagingFields = []protoreflect.Name{"page_size", "page_token", "consistency", "after_sequence", "environment", "ascending"}

// withFilters adds to the name of a list every other field that a request sets, so that no new filter is forgotten.
func withFilters(request proto.Message, list ...string) []string {
	filters := proto.Clone(request).ProtoReflect()
	filters.SetUnknown(nil)
	for _, name := range pagingFields {
		if field := filters.Descriptor().Fields().ByName(name); field != nil {
			filters.Clear(field)
		}
	}
	encoded, _ := proto.MarshalOptions{Deterministic: true}.Marshal(filters.Interface()) // it has just been decoded
	if len(encoded) == 0 {
		return list
	}
	return append(list, string(encoded))
}

// position reads a token. Without a token it returns start.
func position(token string, start uint64, filters ...string) (uint64, error) {
	if token == "" {
		return start, nil
	}
	b, err := base64.RawURLEncoding.DecodeString(token)
	if err != nil || len(b) != 17 || b[0] != tokenFormat {
		return 0, badToken("is not a token of this server")
	}
	if string(b[1:9]) != string(fingerprint(filters)) {
		return 0, badToken("belongs to another list: ask for each page with the filters of the first one")
	}
	return binary.BigEndian.Uint64(b[9:]), nil
}

func badToken(why string) error {
	var c check
	c.add("page_token", "%s", why)
	return c.err()
}

func fingerprint(filters []string) []byte {
	h := fnv.New64a()
	h.Write([]byte(strings.Join(filters, "\x00")))
	return h.Sum(nil)
}

// page takes items until it is full. more reports that there are others after
// last, the last item taken.
func page[R any, M proto.Message](items iter.Seq[R], size int, convert func(R) M) (page []M, last R, more bool) {
	bytes := 0
	for item := range items {
		if len(page) == size {
			return page, last, true
		}
		m := convert(item)
		bytes += proto.Size(m)
		if bytes > maxPageBytes && len(page) > 0 {
			return page, last, true
		}
		page = append(page, m)
		last = item
	}
	return page, last, false
}
