package remainder

// Difference describes how the values that a Set has under Name differ between two versions of a file. Before has the
// values that only the old version has, and After those that only the new version has. One of the two lists may be empty.
type Difference struct {
	Name          string
	Before, After []Part
}

// IsGeometry reports whether the differing parts are original geometries; see Leftover.IsGeometry.
func (d Difference) IsGeometry() bool {
	return (len(d.Before) > 0 && d.Before[0].IsGeometry) || (len(d.After) > 0 && d.After[0].IsGeometry)
}

// Diff compares two lists of parts, ignoring their order, and returns one Difference for each name whose values differ.
// Names with a new value come first, in the order of the list after. Names that only lost values follow.
func Diff(before, after []Part) []Difference {
	if len(before)+len(after) == 0 {
		return nil
	}
	var differences []Difference
	positions := map[string]int{}
	differenceFor := func(name string) *Difference {
		if _, found := positions[name]; !found {
			positions[name] = len(differences)
			differences = append(differences, Difference{Name: name})
		}
		return &differences[positions[name]]
	}
	for _, part := range subtract(after, before) {
		d := differenceFor(part.Name)
		d.After = append(d.After, part)
	}
	for _, part := range subtract(before, after) {
		d := differenceFor(part.Name)
		d.Before = append(d.Before, part)
	}
	return differences
}

// subtract returns parts minus others, as multisets: each element of others cancels at most one equal part.
func subtract(parts, others []Part) (left []Part) {
	type key struct {
		name string
		hash uint64
	}
	unused := make(map[key]int, len(others))
	for _, other := range others {
		unused[key{other.Name, other.Hash}]++
	}
	for _, part := range parts {
		k := key{part.Name, part.Hash}
		if unused[k] > 0 {
			unused[k]--
		} else {
			left = append(left, part)
		}
	}
	return left
}
