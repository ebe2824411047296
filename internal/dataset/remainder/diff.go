package remainder

// Difference is a name whose parts differ between two versions. Before and After have only the parts that the other
// version lacks, so one of them may be empty.
type Difference struct {
	Name          string
	Before, After []Part
}

// IsGeometry reports whether the parts are a geometry as the file has it.
func (d Difference) IsGeometry() bool {
	return (len(d.Before) > 0 && d.Before[0].IsGeometry) || (len(d.After) > 0 && d.After[0].IsGeometry)
}

// Diff compares two lists of parts, whose order does not count. The names of the new version come first, in its order.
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

// subtract returns the parts that have no equal among the others. Each of the others cancels one part.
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
