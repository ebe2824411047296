package pairing

import (
	"bytes"
	"fmt"
	"hash/maphash"
	"math"
	"slices"
	"strconv"

	"github.com/honua-io/honua-gitops/internal/model"

	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

const (
	// A median move of more than minMedianMove metres, among minMovers or more features, is a sign.
	minMedianMove = 10
	minMovers     = 10
	// idColumn stands for the feature id among the columns.
	idColumn = -1
	// maxKeyValues limits the sampled values of all candidate keys together.
	maxKeyValues = 50 * sampleSize
	// ambiguous marks a key value that several features have.
	ambiguous = -2
)

// mostMoved finds a layer that is shifted or rounded as a whole, or whose values were sorted apart from their geometries.
func (r *Result) mostMoved(t *tally) Evidence {
	if t.located < minMovers {
		return Evidence{}
	}
	unmoved := t.located - len(t.moves)
	if middle := (t.located-1)/2 - unmoved; middle >= 0 && t.moves[middle] > minMedianMove {
		message := fmt.Sprintf("%s move, by a median of %s", outOf(len(t.moves), t.located), quantity.Distance(float64(t.moves[middle])))
		return Evidence{Code: model.SignMostMoved, Message: message, Rows: r.matcher.rowsAmong(t.moved)}
	}
	return r.shuffled(t)
}

// shuffled follows the keys that most pairs disagree on. Pairing by geometry takes a shuffled file for one in which every
// feature has stayed in place and got new values.
func (r *Result) shuffled(t *tally) Evidence {
	m := r.matcher
	keys := m.followKeys(r.disputedKeys(t))
	counters := map[int]bool{} // they agree with each other whatever happened to the file
	for _, key := range keys {
		counters[key.column] = key.numeric && m.mayCountRows(key)
	}
	for _, key := range keys {
		median := m.medianMove(key.pairs)
		if median <= minMedianMove || (m.mayCountRows(key) && !m.valuesFollow(key, counters)) {
			continue
		}
		r.excuseMovedValues(t)
		name := "id"
		if key.column != idColumn {
			name = m.columns[key.column].Name
		}
		message := fmt.Sprintf("values seem shuffled against geometries: matched by %s, the %s features move by a median of %s",
			name, quantity.Number(t.located), quantity.Distance(median))
		rows := m.rowsWhere(func(i, j int32) bool {
			return i != none && !bytes.Equal(m.old.keyText(i, key.column), m.next.keyText(j, key.column))
		})
		return Evidence{Code: model.SignMostMoved, Message: message, Rows: rows}
	}
	return Evidence{}
}

// disputedKeys returns the columns with unique values that change in most pairs.
func (r *Result) disputedKeys(t *tally) (columns []int) {
	m := r.matcher
	kept := r.kept()
	for column, count := range t.columns {
		if 2*count.changed > kept {
			columns = append(columns, column)
		}
	}
	if len(columns) > 0 {
		shares := m.distinctShares(m.old)
		columns = slices.DeleteFunc(columns, func(column int) bool { return shares[column] < minKeyShare })
	}
	if m.hasIDs() && 2*r.Change.Renumbered > kept {
		columns = append(columns, idColumn)
	}
	return columns
}

// minKeyShare is the part of the features that a key must identify in both versions. A column that each export rewrites
// identifies none, and one with random measurements less than two fifths.
const minKeyShare = 2.0 / 3

// followedKey pairs a sample of the old features, in their order, with the new ones that have the same value in a column.
type followedKey struct {
	column  int
	pairs   [][2]int32
	numeric bool
}

// followKeys returns those columns that identify most features in both versions. It reads the new features once.
func (m *matcher) followKeys(columns []int) (keys []followedKey) {
	if len(columns) == 0 {
		return nil
	}
	size := max(minMovers, min(sampleSize, maxKeyValues/len(columns)))
	stride := int32(1 + len(m.old.Rows)/size)
	found := map[uint64][2]int32{} // the old and the new feature with each value
	for i := int32(0); int(i) < len(m.old.Rows); i += stride {
		for _, column := range columns {
			if hash, ok := m.keyHash(m.old, i, column); ok {
				found[hash] = [2]int32{i, none}
			}
		}
	}
	for j := range int32(len(m.next.Rows)) {
		for _, column := range columns {
			hash, ok := m.keyHash(m.next, j, column)
			pair, sampled := found[hash]
			switch {
			case !ok || !sampled:
			case pair[1] == none:
				found[hash] = [2]int32{pair[0], j}
			default:
				found[hash] = [2]int32{pair[0], ambiguous}
			}
		}
	}
	for _, column := range columns {
		key := followedKey{column: column, numeric: true}
		sampled := 0
		for i := int32(0); int(i) < len(m.old.Rows); i += stride {
			sampled++
			hash, ok := m.keyHash(m.old, i, column)
			if pair := found[hash]; ok && pair[0] == i && pair[1] >= 0 {
				key.pairs = append(key.pairs, pair)
				_, numeric := trailingNumber(m.old.keyText(i, column))
				key.numeric = key.numeric && numeric
			}
		}
		if float64(len(key.pairs)) >= minKeyShare*float64(sampled) {
			keys = append(keys, key)
		}
	}
	return keys
}

func (m *matcher) keyHash(s *side, i int32, column int) (uint64, bool) {
	if column == idColumn {
		id := s.id(i)
		return maphash.Bytes(m.seed, id), len(id) > 0
	}
	value := s.values(i).values[column]
	if blank(value) {
		return 0, false
	}
	return m.hashCell(column, value), true
}

// keyText returns a value without quotes.
func (s *side) keyText(i int32, column int) []byte {
	if column == idColumn {
		return s.id(i)
	}
	return rawjson.Plain(s.values(i).values[column])
}

// trailingNumber returns the number at the end of a text such as "roads.17", or NaN. whole means that the text is nothing else.
func trailingNumber(text []byte) (number float64, whole bool) {
	text = bytes.TrimSuffix(text, []byte(".0"))
	prefix := bytes.TrimRight(text, "0123456789")
	number, err := strconv.ParseFloat(string(text[len(prefix):]), 64)
	if err != nil {
		return math.NaN(), false
	}
	return number, len(prefix) == 0
}

// mayCountRows reports whether a key may be a row number or a rank, which an export assigns anew: it ascends with the rows of
// both versions, or it is a number without many gaps.
func (m *matcher) mayCountRows(key followedKey) bool {
	numbers := make([]float64, len(key.pairs))
	ascending := 0
	for n, pair := range key.pairs {
		numbers[n], _ = trailingNumber(m.old.keyText(pair[0], key.column))
		if n > 0 && numbers[n] > numbers[n-1] && pair[1] > key.pairs[n-1][1] {
			ascending++
		}
	}
	dense := key.numeric && slices.Max(numbers)-slices.Min(numbers) < 2*float64(len(m.old.Rows))
	return dense || 10*ascending >= 9*(len(numbers)-1)
}

// valuesFollow reports whether the other columns stay with a key, and not with the geometries. Then the key is no row number.
func (m *matcher) valuesFollow(key followedKey, ignored map[int]bool) bool {
	withKey := 0
	withGeometry := 0
	for _, pair := range key.pairs {
		i := pair[0]
		partner := m.old.partner[pair[0]]
		if partner == none {
			continue
		}
		votes := map[int]int{}
		for _, column := range m.diffValues(i, partner) {
			votes[column]++
		}
		for _, column := range m.diffValues(i, pair[1]) {
			votes[column]--
		}
		for column, vote := range votes {
			switch {
			case column == key.column || ignored[column]:
			case vote > 0:
				withKey++
			case vote < 0:
				withGeometry++
			}
		}
	}
	return withKey > 4*withGeometry && 2*withKey >= len(key.pairs)
}

// medianMove returns the median distance between the features of some pairs, in metres. It is 0 if too few have geometries.
func (m *matcher) medianMove(pairs [][2]int32) float64 {
	var moves []float64
	for _, pair := range pairs {
		a := m.old.geometry(pair[0])
		b := m.next.geometry(pair[1])
		if !a.empty() && !b.empty() {
			moves = append(moves, distance(a.centre(), b.centre()))
		}
	}
	if len(moves) < minMovers {
		return 0
	}
	slices.Sort(moves)
	return moves[(len(moves)-1)/2]
}
