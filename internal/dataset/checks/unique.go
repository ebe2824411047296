package checks

import (
	"context"
	"hash/maphash"
	"slices"

	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// unique finds the rows that share the values of some columns with another row. As in SQL, a row with a null in one of the
// columns shares them with none. It needs eight bytes for each row, because it compares 64-bit hashes with a random seed.
func unique(ctx context.Context, x *index.Index, columns []string) (failedRows, error) {
	seed := maphash.MakeSeed()
	hash := func(row int) (sum uint64, ok bool) {
		properties := x.Properties(row)
		for _, column := range columns {
			value := rawjson.Member(properties, column)
			if rawjson.IsNull(value) {
				return 0, false
			}
			sum = rawjson.MixHashes(sum, rawjson.Hash(seed, value))
		}
		return sum, true
	}
	hashes := make([]uint64, 0, x.Len())
	_, err := scan(ctx, x, func(row int) bool {
		if sum, ok := hash(row); ok {
			hashes = append(hashes, sum)
		}
		return false
	})
	repeated := repeatedValues(hashes)
	if err != nil || len(repeated) == 0 {
		return failedRows{}, err
	}
	return scan(ctx, x, func(row int) bool {
		sum, ok := hash(row)
		_, found := slices.BinarySearch(repeated, sum)
		return ok && found
	})
}

// repeatedValues returns the values that occur more than once, sorted. It overwrites its argument.
func repeatedValues(values []uint64) []uint64 {
	slices.Sort(values)
	count := 0
	for i := 1; i < len(values); i++ {
		if values[i] == values[i-1] {
			values[count] = values[i]
			count++
		}
	}
	return slices.Compact(values[:count])
}
