package index

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strings"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
)

// promisedAccuracy is the accuracy of a change of datum, in metres, beyond which a layer gets a warning.
const promisedAccuracy = 10

// audit is what the importer checks about a CRS from dialects.StrictImport on.
type audit struct {
	source reader.Source // for the commands that messages suggest
	srid   int           // of the layer, or 0
	// stated is the system of srid, if the file names another that has to agree with it at the sample.
	stated *projection.System
	sample box // see noteSample

	refusal, warning string // about the definition, whatever the positions are

	// These count features without a transformation: those where the datum is in use, those far from there, and those so
	// near to the area of a transformation that it was used.
	uncovered, foreign, bordering int
	swapped                       int // features without a position that would be where the datum is in use if x and y were swapped
	firstUncovered                string
	accuracy                      float64 // the worst one that was used, in metres
}

// resolveSystem replaces newSystem from dialects.StrictImport on. The layer's srid is obeyed or refused.
func resolveSystem(rules projection.Rules, named reader.System, srid int, source reader.Source) *system {
	named.EPSG = rules.Horizontal(max(named.EPSG, 0))
	srid = rules.Horizontal(srid)
	s := &system{code: named.EPSG, name: nameOfSystem(named), audit: &audit{source: source, srid: srid, sample: nowhere()}}
	own, err := rules.ByCode(named.EPSG)
	if err != nil && isWKT1(named.Definition) {
		s.code = 0
		own, err = rules.Parse(named.Definition)
	}
	stated, statedErr := rules.ByCode(cmp.Or(srid, geo.WGS84))
	unverifiable := named.EPSG == 0 && !isWKT1(named.Definition)
	switch {
	case err == nil && (srid == 0 || srid == named.EPSG):
		s.known = own
	case err == nil && statedErr != nil:
		s.audit.refusal = s.conflict()
	case err == nil:
		s.known = own
		s.code = srid
		s.audit.stated = stated
	case named == reader.System{}, unverifiable && srid != 0:
		if named != (reader.System{}) && !isUndefined(named) {
			s.audit.warning = fmt.Sprintf("the file is in %s, which is not known here; it is read as srid %d", s.name, srid)
		}
		s.known = stated
		s.code = cmp.Or(srid, geo.WGS84)
		s.assumed = true
		s.name = fmt.Sprintf("EPSG:%d", s.code)
		if statedErr != nil {
			s.audit.refusal = s.unsupported(causeOf(statedErr))
		}
	case isUndefined(named):
		s.audit.refusal = "the file does not say where on the earth its coordinates are; set srid (--srid) to the EPSG code of their CRS"
	case unverifiable:
		s.audit.refusal = s.unsupported("its definition is not known here")
	case named.EPSG == 0 && srid != 0 && statedErr == nil:
		s.borrowDatum(rules, named.Definition, stated)
	default:
		s.audit.refusal = s.unsupported(causeOf(err))
	}
	switch {
	case s.audit.refusal != "":
		s.code = 0
		s.unknown = true
	case s.code == geo.WGS84 && (s.assumed || named.EPSG == geo.WGS84): // positions stay as they are
	case s.code == geo.WebMercator && s.audit.stated == nil:
		transform, _ := rules.Between(s.code, geo.WGS84)
		s.convertWith(transform)
	case named.EPSG != geo.WGS84:
		s.convertWith(s.known.To(degrees(rules)))
	}
	return s
}

// borrowDatum reads a definition with an unknown datum on that of the layer's srid. All else still has to agree.
func (s *system) borrowDatum(rules projection.Rules, definition string, stated *projection.System) {
	own, err := rules.ParseOn(definition, stated)
	if err != nil {
		s.audit.refusal = s.conflict()
		return
	}
	s.known = own
	s.code = s.audit.srid
	s.audit.stated = stated
	s.audit.warning = fmt.Sprintf("the datum of %s is not known here; that of srid %d is used", s.name, s.code)
}

func degrees(rules projection.Rules) *projection.System {
	wgs84, _ := rules.ByCode(geo.WGS84) // always known
	return wgs84
}

func nameOfSystem(named reader.System) string {
	switch {
	case named.Name != "":
		return fmt.Sprintf("%.100s", named.Name)
	case named.EPSG != 0:
		return fmt.Sprintf("EPSG:%d", named.EPSG)
	}
	return "a CRS of its own"
}

func keywordOf(definition string) string {
	keyword, _, _ := strings.Cut(definition, "[")
	return strings.ToUpper(strings.TrimSpace(keyword))
}

func isWKT1(definition string) bool {
	keyword := keywordOf(definition)
	return keyword == "PROJCS" || keyword == "GEOGCS" || keyword == "COMPD_CS"
}

// isUndefined reports whether a file has a CRS that does not relate its coordinates to the earth, or only a placeholder.
func isUndefined(named reader.System) bool {
	keyword := keywordOf(named.Definition)
	placeholder := named.Definition != "" && !strings.Contains(named.Definition, "[")
	return named.EPSG == 0 && (placeholder || keyword == "LOCAL_CS" || keyword == "ENGCRS")
}

func causeOf(err error) string {
	if unsupported, ok := errors.AsType[*projection.UnsupportedError](err); ok {
		return unsupported.Cause
	}
	return err.Error()
}

// gdalName returns a code with its authority. Esri's codes begin where EPSG's end.
func gdalName(code int) string {
	if code > 32767 && code < 200_000 {
		return fmt.Sprintf("ESRI:%d", code)
	}
	return fmt.Sprintf("EPSG:%d", code)
}

// convertAdvice names the command that converts the file to WGS 84.
func (s *system) convertAdvice() string {
	options := []string{"-t_srs", "EPSG:4326"}
	if s.assumed {
		options = append(options, "-s_srs", gdalName(s.audit.srid))
	}
	return "convert the file with " + s.audit.source.Command(options...) + ", and publish the result"
}

// assignAdvice names the command that gives the file another CRS, and leaves its coordinates as they are.
func (s *system) assignAdvice(code int) string {
	return "correct the file with " + s.audit.source.Command("-a_srs", gdalName(code)) + ", and publish the result"
}

func (s *system) unsupported(cause string) string {
	return fmt.Sprintf("positions in %s cannot be converted: %s; %s", s.name, cause, s.convertAdvice())
}

func (s *system) conflict() string {
	return fmt.Sprintf("the file is in %s, which is not srid %d; if the file is right, leave srid out, or run %s; if srid is right, %s",
		s.name, s.audit.srid, reader.UpdateCommand, s.assignAdvice(s.audit.srid))
}

// contradictsSRID reports whether the file's CRS and the layer's srid put the first geometry in different places.
func (s *system) contradictsSRID(rules projection.Rules) bool {
	a := s.audit
	if a.stated == nil || a.sample.empty() {
		return false
	}
	const limit = 1e-4 // degrees: about the accuracy of a change of datum
	for _, corner := range [][2]float64{{a.sample.minX, a.sample.minY}, {a.sample.maxX, a.sample.maxY}} {
		x1, y1 := a.stated.To(degrees(rules))(corner[0], corner[1])
		x2, y2 := s.known.To(degrees(rules))(corner[0], corner[1])
		if math.Hypot(math.Remainder(x1-x2, 360), y1-y2) > limit || math.IsNaN(x1) != math.IsNaN(x2) {
			return true
		}
	}
	return false
}

// noteSample keeps the box of a geometry, in the coordinates of the file, until there is one that could be placed.
func (s *system) noteSample(b box) {
	if s.audit != nil && s.placed == 0 {
		s.audit.sample = b
	}
}

// notePlaced counts a geometry at a position in WGS 84, and records how accurate its change of datum is.
func (s *system) notePlaced(at orb.Point) {
	s.placed++
	if s.audit == nil || s.transform == nil {
		return
	}
	accuracy, covered := s.known.Accuracy(at.Lon(), at.Lat())
	s.audit.accuracy = max(s.audit.accuracy, accuracy)
	if !covered {
		s.audit.bordering++
	}
}

// noteUnconvertible records why the present feature has no position, and returns that as a flaw.
func (s *system) noteUnconvertible(feature string) error {
	place := s.known.PlaceOf(s.failedAt[0], s.failedAt[1])
	if place != projection.WithinDatum && s.known.PlaceOf(s.failedAt[1], s.failedAt[0]) == projection.WithinDatum {
		s.audit.swapped++
	}
	switch place {
	case projection.WithinDatum:
		s.audit.uncovered++
		s.audit.firstUncovered = cmp.Or(s.audit.firstUncovered, feature)
	case projection.OutsideDatum:
		s.audit.foreign++
		return fmt.Errorf("%w are outside the area of the datum %q; if they are right, %s", errMisplaced, s.known.Datum(), s.convertAdvice())
	case projection.OffEarth:
	}
	return fmt.Errorf("%w cannot be converted from %s", errMisplaced, s.name)
}

// auditFindings replaces findings from dialects.StrictImport on.
func (s *system) auditFindings(rules projection.Rules) []geo.Finding {
	message := s.refusal(rules)
	if message != "" {
		return []geo.Finding{{Field: "srid", Code: geo.CodeSRID, Message: s.file + message}}
	}
	a := s.audit
	findings := s.findings(true)
	warn := func(topic string, count int, format string, args ...any) {
		findings = append(findings, geo.Finding{
			Field: "srid", Code: geo.CodeSRID, Warning: true, Topic: s.file + topic, Count: count,
			Message: s.file + fmt.Sprintf(format, args...),
		})
	}
	if len(findings) > 0 && findings[0].Warning && s.degrees == s.read {
		findings[0].Message += "; if they are, " + s.assignAdvice(geo.WGS84)
	}
	if a.warning != "" {
		warn("unknown_crs "+s.name, 0, "%s", a.warning)
	}
	if a.bordering > 0 {
		warn("outside_area", a.bordering,
			"%d of %d features lie just outside the area for which the transformation of the datum %q is defined, so their positions may be less accurate",
			a.bordering, s.placed, s.known.Datum())
	}
	if a.accuracy > promisedAccuracy {
		warn("low_accuracy "+s.known.Datum(), 0,
			"without a grid, the datum %q is transformed with an accuracy of only %g m; for a better one, install PROJ's grids, %s",
			s.known.Datum(), a.accuracy, s.convertAdvice())
	}
	return findings
}

// refusal returns why the files cannot be served in this system, or "" if only findings can tell.
func (s *system) refusal(rules projection.Rules) string {
	a := s.audit
	total := s.placed + s.misplaced
	noTransformation := func(count int, example string) string {
		return s.unsupported(fmt.Sprintf("no transformation of the datum %q to WGS 84 is known here for the place of %d of %d features%s",
			s.known.Datum(), count, total, example))
	}
	switch {
	case a.refusal != "":
		return a.refusal
	case s.contradictsSRID(rules):
		return s.conflict()
	case s.assumed && s.read > 0 && s.degrees == s.read && !s.known.IsGeographic(): // the srid is wrong, not the datum
		return fmt.Sprintf("%s has metres or feet, but all positions look like degrees; if they are, leave srid out, or run %s", s.name, reader.UpdateCommand)
	case 2*a.swapped > total:
		return fmt.Sprintf("x and y seem to be swapped: only then are the positions in the area of %s; x (--x) is the easting, and y (--y) the northing", s.name)
	case a.uncovered > 0:
		return noTransformation(a.uncovered, ", such as "+a.firstUncovered)
	case 2*a.bordering > s.placed:
		return noTransformation(a.bordering, "")
	case 2*a.foreign > total:
		return noTransformation(a.foreign, ", which are outside the area of the datum") + "; if they should be inside, check the CRS and the order of the coordinates"
	}
	return ""
}
