package aspect

import "reflect"

// Changed returns the aspects in which two layers, or two data sources, differ. It returns All if either is nil. T must be
// model.Layer or model.DataSource.
func Changed[T any](before, after *T) Set {
	if before == nil || after == nil {
		return All
	}
	if before == after { // models share their unchanged parts
		return None
	}
	return changed(tableOf(reflect.TypeFor[T]()), reflect.ValueOf(before).Elem(), reflect.ValueOf(after).Elem())
}

func changed(fields []field, before, after reflect.Value) (set Set) {
	for i := range fields {
		f := &fields[i]
		a := before.Field(i)
		b := after.Field(i)
		switch {
		case f.parts != nil:
			set |= changedParts(f, a, b)
		case f.aspect == None || equal(a, b):
		case f.further != nil:
			set |= f.aspect | f.further(before, after)
		default:
			set |= f.aspect
		}
	}
	return set
}

func changedParts(f *field, before, after reflect.Value) (set Set) {
	if before.Kind() == reflect.Struct {
		return changed(f.parts, before, after)
	}
	if before.Len() != after.Len() {
		set = f.aspect
	}
	for i := range min(before.Len(), after.Len()) {
		set |= changed(f.parts, before.Index(i), after.Index(i))
	}
	return set
}

// equal is reflect.DeepEqual, except that an empty list equals nil.
func equal(a, b reflect.Value) bool {
	isList := a.Kind() == reflect.Slice || a.Kind() == reflect.Map
	return (isList && a.Len()+b.Len() == 0) || deepEqual(a, b)
}

// deepEqual is reflect.DeepEqual. It compares the usual kinds itself, which saves the bookkeeping against cycles.
func deepEqual(a, b reflect.Value) bool {
	switch a.Kind() {
	case reflect.String:
		return a.String() == b.String()
	case reflect.Bool, reflect.Int, reflect.Int64:
		return a.Equal(b)
	case reflect.Struct:
		for i := range a.NumField() {
			if !deepEqual(a.Field(i), b.Field(i)) {
				return false
			}
		}
		return true
	case reflect.Slice:
		same := a.Len() == b.Len() && a.IsNil() == b.IsNil()
		if same && a.Pointer() == b.Pointer() {
			return true
		}
		for i := 0; same && i < a.Len(); i++ {
			same = deepEqual(a.Index(i), b.Index(i))
		}
		return same
	default:
		return reflect.DeepEqual(a.Interface(), b.Interface())
	}
}

// Only returns a copy of `value` in which every field is zero, except the fields of the aspects in `kept`. Use it to
// compute a digest of just those aspects. The connection string is copied only if `kept` includes Connection. Database
// is not enough, although that aspect is derived from the connection string. T must be model.Layer or model.DataSource.
func Only[T any](value T, kept Set) T {
	keep(tableOf(reflect.TypeFor[T]()), reflect.ValueOf(&value).Elem(), kept)
	return value
}

func keep(fields []field, value reflect.Value, kept Set) {
	for i := range fields {
		f := &fields[i]
		v := value.Field(i)
		switch {
		case f.parts != nil && v.Kind() == reflect.Struct:
			keep(f.parts, v, kept)
		case !kept.Any(f.aspect):
			v.SetZero()
		case f.parts != nil && v.Len() > 0:
			keepInElements(f.parts, v, kept)
		}
	}
}

// keepInElements replaces a list, because the original shares its elements.
func keepInElements(parts []field, list reflect.Value, kept Set) {
	copied := reflect.MakeSlice(list.Type(), list.Len(), list.Len())
	reflect.Copy(copied, list)
	for i := range copied.Len() {
		keep(parts, copied.Index(i), kept)
	}
	list.Set(copied)
}
