package filters

import (
	"fmt"
	"math/rand/v2"
	"strings"
)

// Both is a condition in CQL2 text, and the same condition in PostgreSQL's SQL.
type Both struct{ CQL2, SQL string }

func same(text string) Both { return Both{text, text} }

// Random returns a random filter with shapes on an integer grid.
func Random(r *rand.Rand, depth int) Both {
	if depth > 0 && r.IntN(3) > 0 {
		left := Random(r, depth-1)
		right := Random(r, depth-1)
		format := pick(r, "(%s AND %s)", "(%s OR %s)", "(NOT %s)")
		joined := func(left, right string) string {
			if strings.Count(format, "%s") == 1 {
				return fmt.Sprintf(format, left)
			}
			return fmt.Sprintf(format, left, right)
		}
		return Both{joined(left.CQL2, right.CQL2), joined(left.SQL, right.SQL)}
	}
	operator := pick(r, "=", "<>", "<", ">", "<=", ">=")
	text := func() string {
		return pick(r, "'Zürich'", "'zürich'", "'Ärzte'", "''", "'a'", "'it''s'", "'z'", "'~'")
	}
	number := func() string { return pick(r, "-3", "0", "0.1", "0.5", "1.25", "5", "5.5", "26.75", "5000000000") }
	one := text()
	other := text()
	not := pick(r, "", "NOT ")
	// Texts are compared by code point, whatever the collation of the column is.
	const name = `name COLLATE "C"`
	switch r.IntN(14) {
	case 0:
		return Both{"name " + operator + " " + one, name + " " + operator + " " + one}
	case 1:
		return same(pick(r, `"the count"`, "share") + " " + operator + " " + number())
	case 2:
		return same(pick(r, `"the count"`, "share") + " " + not + "BETWEEN " + number() + " AND " + number())
	case 3:
		return same("open " + operator + " " + pick(r, "TRUE", "FALSE"))
	case 4:
		day := "'" + pick(r, "2020-01-01", "1999-12-31", "2022-06-01") + "'"
		return Both{"date " + operator + " DATE(" + day + ")", "date " + operator + " DATE " + day}
	case 5:
		at := "'" + pick(r, "2020-01-01T12:00:00Z", "2020-01-01T12:00:00.001Z", "2022-01-01T00:00:00Z") + "'"
		return Both{"seen " + operator + " TIMESTAMP(" + at + ")", "seen " + operator + " TIMESTAMPTZ " + at}
	case 6:
		return same(pick(r, "name", "open", "date", "seen", "share", "geom") + " IS " + not + "NULL")
	case 7:
		return same("name " + not + "LIKE '" + pick(r, "%", "_", "Z%", "%rich", "%_%i%", `%\%`, `a\_b%`, "%[%", "*") + "'")
	case 8:
		compared := pick(r, "=", "<>", "LIKE", "NOT LIKE")
		return Both{"CASEI(name) " + compared + " CASEI(" + one + ")", "lower(name) " + compared + " lower(" + one + ")"}
	case 9:
		list := " " + not + "IN (" + one + "," + other + ")"
		return Both{"name" + list, name + list}
	}
	return meeting(r)
}

// meeting returns a condition that compares the features' shapes with a random
// one on the grid.
func meeting(r *rand.Rand) Both {
	x := r.IntN(12) - 5
	y := r.IntN(12) - 5
	size := r.IntN(5) + 1
	point := func() string { return fmt.Sprintf("%d %d", r.IntN(12)-5, r.IntN(12)-5) }
	area := pick(r, "POINT("+point()+")", fmt.Sprintf("LINESTRING(%d %d,%s,%s)", x, y, point(), point()), triangle(x, y, size), "")
	shape := area
	if area == "" {
		east := x + size - 1
		north := y + r.IntN(5)
		area = fmt.Sprintf("BBOX(%d,%d,%d,%d)", x, y, east, north)
		// A box without a width or a height is a line or a point.
		switch {
		case east == x && north == y:
			shape = fmt.Sprintf("POINT(%d %d)", x, y)
		case east == x || north == y:
			shape = fmt.Sprintf("LINESTRING(%d %d,%d %d)", x, y, east, north)
		default:
			shape = fmt.Sprintf("POLYGON((%[1]d %[2]d,%[3]d %[2]d,%[3]d %[4]d,%[1]d %[4]d,%[1]d %[2]d))", x, y, east, north)
		}
	}
	return Both{"S_INTERSECTS(geom," + area + ")", "ST_Intersects(geom, 'SRID=4326;" + shape + "'::geometry)"}
}

func triangle(x, y, size int) string {
	return fmt.Sprintf("POLYGON((%d %d,%d %d,%d %d,%d %d))", x, y, x+size, y+1, x+1, y+size+1, x, y)
}

// RandomRows returns random features with shapes on an integer grid. One in eight values is null.
func RandomRows(r *rand.Rand, count int) []Row {
	var rows []Row
	value := func(options ...any) any {
		if r.IntN(8) == 0 {
			return nil
		}
		return options[r.IntN(len(options))]
	}
	for id := range count {
		x := r.IntN(12) - 5
		y := r.IntN(12) - 5
		size := r.IntN(6) + 1
		rows = append(rows, Row{
			ID: id + 1, Name: value("Zürich", "zürich", "ZÜRICH", "Ärzte", "", "a", "b", "it's", "100%", `a_b\c`, "~"),
			Count: value(-3, 0, 1, 5, 6, 5000000000), Share: value(-0.5, 0.1, 0.5, 1.25, 5.0, 26.75), Open: value(true, false),
			Day:  value("2020-01-01", "1999-12-31", "2022-06-01", "2024-02-29"),
			Seen: value("2020-01-01T12:00:00Z", "2020-01-01T12:00:00.001Z", "2022-01-01T00:00:00Z", "1999-12-31T23:59:59.5Z"),
			Shape: pick(r, "", fmt.Sprintf("POINT(%d %d)", x, y), fmt.Sprintf("LINESTRING(%d %d,%d %d,%d %d)", x, y, x+size, y-1, x-1, y+size),
				triangle(x, y, size), fmt.Sprintf("MULTIPOINT((%d %d),(%d %d))", x, y, y, x),
				fmt.Sprintf("POLYGON((%[1]d %[2]d,%[3]d %[2]d,%[3]d %[4]d,%[1]d %[4]d,%[1]d %[2]d),(%[5]d %[6]d,%[5]d %[7]d,%[8]d %[7]d,%[5]d %[6]d))",
					x, y, x+size+3, y+size+3, x+1, y+1, y+2, x+2)),
		})
	}
	return rows
}

func pick(r *rand.Rand, options ...string) string { return options[r.IntN(len(options))] }
