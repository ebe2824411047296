package cli

import (
	"fmt"
	"strconv"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestListReadsPagesUpToItsLimit(t *testing.T) {
	for _, test := range []struct {
		limit, stored, largestPage uint32
		// want has the requested page sizes, the number of items, and the token for the rest.
		want string
	}{
		{0, 0, 1000, `[1000] 0 ""`},
		{0, 1000, 1000, `[1000] 1000 ""`},
		{0, 2001, 1000, `[1000 1000 1000] 2001 ""`},
		{999, 2001, 1000, `[999] 999 "999"`},
		{1000, 2001, 1000, `[1000] 1000 "1000"`},
		{1001, 2001, 1000, `[1000 1] 1001 "1001"`},
		{1001, 1001, 1000, `[1000 1] 1001 ""`},
		{5, 9, 2, `[5 3 1] 5 "5"`}, // large items make pages shorter
	} {
		var sizes []uint32
		read := func(size uint32, token string) (*pb.ListAuditRecordsResponse, error) {
			sizes = append(sizes, size)
			after, _ := strconv.ParseUint(token, 10, 32) // 0 for the first page
			end := min(uint32(after)+min(size, test.largestPage), test.stored)
			page := &pb.ListAuditRecordsResponse{Records: make([]*pb.AuditRecord, end-uint32(after))}
			if end < test.stored {
				page.NextPageToken = fmt.Sprint(end)
			}
			return page, nil
		}
		describe := func(all []*pb.AuditRecord, _ uint64, token string) string {
			return fmt.Sprintf("%v %d %q", sizes, len(all), token)
		}
		got, err := readList(test.limit, read, (*pb.ListAuditRecordsResponse).GetRecords, describe)
		if got != test.want || err != nil {
			t.Errorf("%+v: got %s, %v", test, got, err)
		}
	}
}
