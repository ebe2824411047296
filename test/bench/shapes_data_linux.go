package main

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
)

// shape is a kind of data on which the benchmark shapes times every feature. All its features have the columns name and
// text, and lie within a tenth of a degree from 7° east, 50° north.
type shape struct {
	name string
	// size is the smaller of its two sizes. What it counts differs: rows, columns, vertices, holes, files or commits.
	size int
	// files returns the data files by their paths. Each version differs from the one before in a few features.
	files func(size, version int) map[string]string
	// path is the argument of `honua layer add`. If it is a pattern, no peer does the same jobs, and there is no table.
	path string
	// convert has the options with which ogr2ogr turns the only file into the one at path, if that is another one.
	convert []string
	// read has the options with which ogr2ogr reads the file at path.
	read []string
	// isFormat means that only its file format sets the shape apart, so that only commands that read the file are timed.
	isFormat bool
	// longHistory means that size commits precede the published one.
	longHistory bool
	// addLimit is the goal for the CPU time of `honua layer add`, as a multiple of ogr2ogr's. 0 means 1.
	addLimit float64
	// filterLimit is the goal for a polygon filter on the larger size, as a multiple of PostGIS's CPU time. 0 means none.
	filterLimit float64
}

const (
	// shapeGrowth is the factor between the two sizes of a shape.
	shapeGrowth = 10
	// parcelCount is the smaller number of parcels.
	parcelCount = 5000
	// shapeFile and tableFile are the paths of a shape's GeoJSON or CSV file.
	shapeFile = "data.geojson"
	tableFile = "table.csv"
)

func shapes() []shape {
	table := []string{"-oo", "X_POSSIBLE_NAMES=lon", "-oo", "Y_POSSIBLE_NAMES=lat", "-oo", "KEEP_GEOM_COLUMNS=NO", "-oo", "AUTODETECT_TYPE=YES", "-a_srs", "EPSG:4326"}
	format := func(name, path string, options ...string) shape {
		return shape{name: name, size: parcelCount, files: parcelFiles, path: path, convert: options, isFormat: true}
	}
	return []shape{
		{name: "parcels", size: parcelCount, files: parcelFiles, path: shapeFile, filterLimit: 0.5},
		{name: "columns", size: 30, files: wideTable, path: tableFile, read: table, addLimit: 3},
		{name: "texts", size: 100, files: longTexts, path: shapeFile},
		{name: "coasts", size: 15_000, files: coasts, path: shapeFile},
		{name: "holes", size: 1000, files: landWithLakes, path: shapeFile},
		{name: "files", size: 100, files: smallFiles, path: "data/*.geojson"},
		{name: "projected", size: parcelCount, files: parcelFiles, path: "utm.geojson", convert: []string{"-t_srs", "EPSG:25832", "-lco", "COORDINATE_PRECISION=2"}},
		{name: "no-ids", size: parcelCount, files: parcelsWithoutIDs, path: shapeFile},
		{name: "history", size: 500, files: twoStops, path: "*.geojson", longHistory: true},
		format("csv", "data.csv", "-lco", "GEOMETRY=AS_WKT"),
		format("geopackage", "data.gpkg"),
		format("shapefile", "data.shp.zip"),
		{name: "excel", size: parcelCount, files: narrowTable, path: "data.xlsx", convert: []string{"-oo", "AUTODETECT_TYPE=YES"}, isFormat: true},
	}
}

// ring returns the positions of a closed, wavy circle around a centre, each in the given format.
func ring(format string, vertices int, x, y, radius float64) string {
	const waves = 17
	positions := make([]string, vertices+1)
	for i := range positions {
		angle := 2 * math.Pi * float64(i%vertices) / float64(vertices)
		sin, cos := math.Sincos(angle)
		reach := radius * (1 + 0.1*math.Sin(waves*angle))
		positions[i] = fmt.Sprintf(format, x+reach*cos, y+reach*sin)
	}
	return strings.Join(positions, ",")
}

func jsonRing(vertices int, x, y, radius float64) string {
	return "[" + ring("[%.8f,%.8f]", vertices, x, y, radius) + "]"
}

func polygon(rings ...string) string {
	return `{"type":"Polygon","coordinates":[` + strings.Join(rings, ",") + "]}"
}

// gridPosition returns the centre of one of count cells, which fill a square of a tenth of a degree, and the width of a cell.
func gridPosition(cell, count int) (x, y, width float64) {
	perRow := int(math.Ceil(math.Sqrt(float64(count))))
	width = 0.1 / float64(perRow)
	return 7 + (float64(cell%perRow)+0.5)*width, 50 + (float64(cell/perRow)+0.5)*width, width
}

func gridPoint(cell, count int) string {
	x, y, _ := gridPosition(cell, count)
	return fmt.Sprintf(`{"type":"Point","coordinates":[%.6f,%.6f]}`, x, y)
}

// featureName changes with each version for one row in twenty. Of 50,000 parcels, that is more than the console loads at once.
func featureName(row, version int) string {
	if row%20 == 0 {
		return fmt.Sprintf("Site %d, survey %d", row, version)
	}
	return fmt.Sprint("Site ", row)
}

// sentence returns the same words for the same row.
func sentence(row, words int) string {
	random := rand.New(rand.NewPCG(uint64(row), 1))
	var text []byte
	for range words {
		for range 2 + random.IntN(9) {
			text = append(text, byte('a'+random.IntN(26)))
		}
		text = append(text, ' ')
	}
	return string(text[:len(text)-1])
}

func shapeFeature(row, version, words int, geometry string) string {
	const feature = `{"type":"Feature","properties":{"id":%d,"name":%q,"text":%q},"geometry":%s}`
	return fmt.Sprintf(feature, row+1, featureName(row, version), sentence(row, words), geometry)
}

func collectionOf(features []string) string {
	return `{"type":"FeatureCollection","features":[` + "\n" + strings.Join(features, ",\n") + "]}\n"
}

func oneFile(count int, feature func(row int) string) map[string]string {
	features := make([]string, count)
	for row := range features {
		features[row] = feature(row)
	}
	return map[string]string{shapeFile: collectionOf(features)}
}

func parcelGeometry(row, count int) string {
	x, y, width := gridPosition(row, count)
	return polygon(jsonRing(6, x, y, 0.4*width))
}

func parcelFiles(count, version int) map[string]string {
	return oneFile(count, func(row int) string { return shapeFeature(row, version, 2, parcelGeometry(row, count)) })
}

// parcelsWithoutIDs has no unique column, and each version has another order.
func parcelsWithoutIDs(count, version int) map[string]string {
	order := rand.New(rand.NewPCG(uint64(version), 1)).Perm(count)
	return oneFile(count, func(line int) string {
		const feature = `{"type":"Feature","properties":{"name":%q,"text":%q},"geometry":%s}`
		row := order[line]
		return fmt.Sprintf(feature, featureName(row%1000, version), sentence(row%1000, 2), parcelGeometry(row, count))
	})
}

// longTexts has about 10 KB of text in each row.
func longTexts(count, version int) map[string]string {
	return oneFile(count, func(row int) string { return shapeFeature(row, version, 1500, gridPoint(row, count)) })
}

// coasts has three polygons with so many vertices each. The first one grows with each version.
func coasts(vertices, version int) map[string]string {
	return oneFile(3, func(row int) string {
		x, y, width := gridPosition(row, 3)
		radius := 0.4 * width
		if row == 0 {
			radius += 1e-5 * float64(version)
		}
		return shapeFeature(row, version, 2, polygon(jsonRing(vertices, x, y, radius)))
	})
}

// landWithLakes is one polygon, which loses a hole with each version.
func landWithLakes(lakes, version int) map[string]string {
	rings := []string{jsonRing(10*lakes, 7.05, 50.05, 0.09)}
	for lake := version; lake < lakes; lake++ {
		x, y, width := gridPosition(lake, lakes)
		rings = append(rings, jsonRing(12, x, y, 0.3*width))
	}
	return oneFile(1, func(row int) string { return shapeFeature(row, version, 2, polygon(rings...)) })
}

// smallFiles has two points in each file. Only the first file changes.
func smallFiles(count, version int) map[string]string {
	files := map[string]string{}
	for file := range count {
		features := make([]string, 2)
		for i := range features {
			row := 2*file + i
			features[i] = shapeFeature(row, version, 2, gridPoint(row, 2*count))
		}
		files[fmt.Sprintf("data/%04d.geojson", file)] = collectionOf(features)
		version = 0
	}
	return files
}

func twoStops(_, version int) map[string]string {
	return oneFile(2, func(row int) string { return shapeFeature(row, version, 2, gridPoint(row, 2)) })
}

// wideTable has 5,000 rows with so many further columns.
func wideTable(columns, version int) map[string]string { return pointTableFile(5000, columns, version) }

func narrowTable(rows, version int) map[string]string { return pointTableFile(rows, 3, version) }

// pointTableFile returns a CSV file whose further columns have integers, decimals and words in turns.
func pointTableFile(rows, columns, version int) map[string]string {
	random := rand.New(rand.NewPCG(1, 1))
	text := []byte(strings.Join(slices.Concat([]string{"id", "name", "text", "lon", "lat"}, furtherColumns(columns, 1)), ",") + "\n")
	words := strings.Fields(sentence(0, 1000))
	for row := range rows {
		x, y, _ := gridPosition(row, rows)
		text = fmt.Appendf(text, "%d,%q,%s,%.6f,%.6f", row+1, featureName(row, version), sentence(row, 2), x, y)
		for column := range columns {
			switch column % 3 {
			case 0:
				text = fmt.Appendf(text, ",%d", random.IntN(100_000))
			case 1:
				text = fmt.Appendf(text, ",%.2f", 1000*random.Float64())
			default:
				text = fmt.Appendf(text, ",%s", words[random.IntN(len(words))])
			}
		}
		text = append(text, '\n')
	}
	return map[string]string{tableFile: string(text)}
}

// furtherColumns returns the name of every step-th of a table's further columns.
func furtherColumns(count, step int) []string {
	var names []string
	for column := 0; column < count; column += step {
		names = append(names, fmt.Sprintf("v%03d", column))
	}
	return names
}
