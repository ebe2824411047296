package remainder

// Difference describes how the unserved values with one name, such as "metadata.title", differ between two versions of a
// file. Before lists the values that are only in the old version, and After those that are only in the new one. Either
// list may be empty.
type Difference struct {
	Name          string
	Before, After []Part
}

// IsGeometry reports whether the differing values are geometries as the file stores them; see Leftover.IsGeometry.
func (d Difference) IsGeometry() bool {
	return (len(d.Before) > 0 && d.Before[0].IsGeometry) || (len(d.After) > 0 && d.After[0].IsGeometry)
}

// Diff compares two lists of parts, ignoring their order, and returns one Difference for each name whose values differ.
// Names that gained a value come first, in the order in which they occur in the new list. Names that only lost values
// follow.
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

// subtract returns `parts` minus `others`, as multisets: each element of `others` cancels at most one equal part.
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
