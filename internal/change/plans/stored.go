package plans

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

// Bounds of a stored plan, in bytes. A plan is a part of the command that
// records its deployment, which has to stay small for raft.
const (
	// maxPlan is the most that a stored plan may have.
	maxPlan = 128 << 10
	// plainPlan is the size up to which a plan is stored as plain JSON.
	plainPlan = 4 << 10
	// maxPlanJSON limits the size of an unpacked plan.
	maxPlanJSON = 256 << 20
	packedPlan  = 'Z'
)

// MaxReasons is how many reasons of a plan the cluster stores and sends.
const MaxReasons = 100

// errPlan means that a stored plan cannot be read.
var errPlan = errors.New("the stored plan is not readable")

// Encode returns the stored form of a plan: JSON, which is compressed if it
// is large. If it is still too large, the lists are shortened, and the missing
// lines are counted. Its risk does not change.
func Encode(plan Plan) ([]byte, error) {
	for keep := 1 << 20; ; keep /= 2 {
		encoded, err := encodePlan(shortened(plan, keep))
		if err != nil || len(encoded) <= maxPlan {
			return encoded, err
		}
		if keep == 1 {
			return nil, fmt.Errorf("the plan has more than %d bytes even with one line in each list: a name, such as that of a column, is too long", maxPlan)
		}
	}
}

func encodePlan(plan Plan) ([]byte, error) {
	text, err := json.Marshal(plan)
	if err != nil {
		return nil, fmt.Errorf("the plan cannot be written: %w", err)
	}
	if len(text) <= plainPlan {
		return text, nil
	}
	packed := binary.AppendUvarint([]byte{packedPlan}, uint64(len(text)))
	return append(packed, versioncodec.Compress(text)...), nil
}

// Decode reads what Encode wrote.
func Decode(stored []byte) (Plan, error) {
	var plan Plan
	if len(stored) > 0 && stored[0] == packedPlan {
		size, n := binary.Uvarint(stored[1:])
		if n <= 0 || size > maxPlanJSON {
			return plan, fmt.Errorf("%w: its size is missing", errPlan)
		}
		text, err := versioncodec.Decompress(stored[1+n:], int64(size), maxPlanJSON)
		if err != nil {
			return plan, fmt.Errorf("%w: %w", errPlan, err)
		}
		stored = text
	}
	if err := json.Unmarshal(stored, &plan); err != nil {
		return plan, fmt.Errorf("%w: %w", errPlan, err)
	}
	return plan.WithReasons(), nil
}

// shortened returns the plan with at most keep lines in each list.
func shortened(plan Plan, keep int) Plan {
	plan = plan.LimitReasons(min(keep, MaxReasons))
	rest := func(n int) Item {
		return Item{Kind: KindLayer, ID: fmt.Sprintf("… and %d more", n-keep)}
	}
	if n := len(plan.Added); n > keep {
		plan.Added = append(plan.Added[:keep:keep], rest(n))
	}
	if n := len(plan.Removed); n > keep {
		plan.Removed = append(plan.Removed[:keep:keep], rest(n))
	}
	if n := len(plan.Modified); n > keep {
		plan.Modified = append(plan.Modified[:keep:keep], Change{Item: rest(n)})
	}
	if n := len(plan.Breaking); n > keep {
		plan.Breaking = append(plan.Breaking[:keep:keep], Breaking{Kind: KindLayer, ID: rest(n).ID})
	}
	plan.Migrations = firstOf(plan.Migrations, keep)
	plan.Warnings = firstOf(plan.Warnings, keep)
	plan.ExistingWarnings = firstOf(plan.ExistingWarnings, keep)
	plan.Suggestions = plan.Suggestions[:min(keep, len(plan.Suggestions))]
	plan.Added = slices.Clone(plan.Added)
	for i := range plan.Added {
		plan.Added[i].Data = shortenedData(plan.Added[i].Data, keep)
	}
	plan.Modified = slices.Clone(plan.Modified)
	for i := range plan.Modified {
		line := &plan.Modified[i]
		line.Fields = firstOf(line.Fields, keep)
		line.Values = line.Values[:min(keep, len(line.Values))]
		line.Data = shortenedData(line.Data, keep)
	}
	return plan
}

// shortenedData returns a copy of `data` in which each list of columns, and the list of signs of a broken export, has
// at most `keep` entries. It returns nil if `data` is nil.
func shortenedData(data *datachange.Summary, keep int) *datachange.Summary {
	if data == nil {
		return nil
	}
	short := *data
	short.Signs = short.Signs[:min(keep, len(short.Signs))] // contact-details can add one sign per column
	if short.Columns != nil {
		short.Columns = shortenedColumns(*short.Columns, keep)
	}
	return &short
}

// shortenedColumns is for files with thousands of columns.
func shortenedColumns(c datachange.ColumnChanges, keep int) *datachange.ColumnChanges {
	c.Added = firstOf(c.Added, keep)
	c.Removed = firstOf(c.Removed, keep)
	c.Emptied = firstOf(c.Emptied, keep)
	c.Unpublished = firstOf(c.Unpublished, keep)
	c.Renamed = c.Renamed[:min(keep, len(c.Renamed))]
	c.Retyped = c.Retyped[:min(keep, len(c.Retyped))]
	if all := c.Changed; len(all) > keep {
		c.Changed = map[string]int{}
		names := slices.SortedFunc(maps.Keys(all), func(a, b string) int { return cmp.Or(all[b]-all[a], cmp.Compare(a, b)) })
		for _, name := range names[:keep] {
			c.Changed[name] = all[name]
		}
	}
	return &c
}

func firstOf(texts []string, keep int) []string {
	if len(texts) <= keep {
		return texts
	}
	return append(texts[:keep:keep], fmt.Sprintf("… and %d more", len(texts)-keep))
}
