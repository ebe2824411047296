package geojson

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"unicode/utf8"

	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/registry"
	"github.com/honua-io/honua-gitops/reconciler/registry/cql"
)

// ErrFilter says that the own filter of a layer cannot be read, so that nobody knows which features it shows.
var ErrFilter = errors.New("the layer's own filter cannot be read")

// Stream is a file whose features are read one after the other, so that its size does not matter. It gives the same
// features as a data source that serves the file.
type Stream struct {
	// Open begins to read the file. It is called several times, each time after everything was read.
	Open func() (io.Reader, error)
	// Prints make the fingerprints of the features.
	Prints *Fingerprints
}

// Feature is a feature of a Stream.
type Feature struct {
	Fingerprint

	// Hidden means that the layer's own filter hides the feature. Only its id may be used then.
	Hidden bool
	// Box is around the geometry. It is empty, with MinX above MaxX, if there is none.
	Box registry.BBox
}

// batchBytes is how much of a file is in memory at a time, unless a single feature is larger.
const batchBytes = 256 << 10

// Each calls visit for each feature of the file as a layer shows it. If the file cannot be read, the error says why.
func (s *Stream) Each(ctx context.Context, layer *catalog.Layer, visit func(Feature) error) error {
	survey, err := s.survey(ctx, layer)
	if err != nil {
		return err
	}
	where, err := ownFilter(layer, survey.properties)
	if err != nil {
		return err
	}
	show := func(d *data) error { return d.show(ctx, layer, where, s.Prints, visit) }
	if survey.whole != nil {
		return show(survey.whole)
	}
	return s.batches(ctx, survey.system, show)
}

// survey is what has to be known of a whole file before its features can be read one by one.
type survey struct {
	system system
	// properties are all properties of the features, with their types. They are only there if the layer's filter needs
	// them.
	properties []catalog.Property
	// whole is the file, if it can only be read as a whole.
	whole *data
}

func (s *Stream) survey(ctx context.Context, layer *catalog.Layer) (survey, error) {
	from, err := s.Open()
	if err != nil {
		return survey{}, err
	}
	split, read := newSplitter(from), 0
	err = split.each(func(feature []byte) error {
		if read++; read%stride == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		if !utf8.Valid(feature) || !json.Valid(feature) {
			return errIrregular
		}
		return nil
	})
	if errors.Is(err, errIrregular) {
		return s.surveyWhole()
	}
	if err != nil {
		return survey{}, err
	}
	found := survey{system: readSystem(split.members["crs"])}
	if layer.Filter == "" || len(layer.Properties) > 0 {
		return found, nil
	}
	summary, count := &summary{}, 0
	err = s.batches(ctx, system{}, func(d *data) error {
		for i := range d.features {
			summary.addProperties(count, d.bytes(d.features[i].properties))
			count++
		}
		return nil
	})
	found.properties = summary.all()
	return found, err
}

// surveyWhole reads a file that is not written as one collection, or whose text is not in UTF-8.
func (s *Stream) surveyWhole() (survey, error) {
	from, err := s.Open()
	if err != nil {
		return survey{}, err
	}
	content, err := io.ReadAll(from)
	if err != nil {
		return survey{}, err
	}
	whole, err := decode(content)
	if err != nil {
		return survey{}, err
	}
	return survey{whole: whole, properties: whole.summary.all()}, nil
}

// batches reads the file in parts.
func (s *Stream) batches(ctx context.Context, from system, use func(*data) error) error {
	file, err := s.Open()
	if err != nil {
		return err
	}
	var compact bytes.Buffer
	batch := []byte{'['}
	read, valid := 0, 0
	var first error // what is wrong with the first faulty feature
	end := func() error {
		compact.Reset()
		if err := json.Compact(&compact, append(batch, ']')); err != nil {
			return fmt.Errorf("%w: %w", errFormat, err) // not reached, because survey checked every feature
		}
		d, fine := (&data{raw: compact.Bytes(), system: from}).load(compact.Bytes())
		if len(d.flaws) > 0 && first == nil {
			first = fmt.Errorf("%w: features[%d]: %s", errFormat, read+d.flaws[0].feature, d.flaws[0].reason)
		}
		batch, read, valid = batch[:1], read+len(d.features), valid+fine
		if err := use(d); err != nil {
			return err
		}
		return ctx.Err()
	}
	err = newSplitter(file).each(func(feature []byte) error {
		if len(batch) > 1 {
			batch = append(batch, ',')
		}
		if batch = append(batch, feature...); len(batch) < batchBytes {
			return nil
		}
		return end()
	})
	if err == nil {
		err = end()
	}
	if err == nil && valid == 0 {
		return first // a file with nothing but faults is not served either
	}
	return err
}

// ownFilter reads the filter that a layer applies to every request, as the registry does. properties are those of the file.
func ownFilter(layer *catalog.Layer, properties []catalog.Property) (*cql.Filter, error) {
	if layer.Filter == "" {
		return nil, nil
	}
	if len(layer.Properties) > 0 {
		properties = layer.Properties
	}
	filter, err := cql.ParseText(layer.Filter, cql.Schema{Properties: properties, EPSG: registry.WGS84})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrFilter, err)
	}
	return filter, nil
}

// show calls visit for each feature of the data.
func (d *data) show(ctx context.Context, layer *catalog.Layer, where *cql.Filter, prints *Fingerprints, visit func(Feature) error) error {
	selected, err := d.selection(ctx, where)
	if err != nil {
		return err
	}
	for i := range d.features {
		f := &d.features[i]
		feature := Feature{Hidden: !selected.holds(i)}
		id := d.givenID(layer.IDColumn, i)
		if feature.Hidden {
			feature.Fingerprint = prints.of(id, nil, nil)
		} else {
			feature.Fingerprint = prints.of(id, d.bytes(f.geometry), d.bytes(f.properties))
			b := d.boxes[i]
			feature.Box = registry.BBox{MinX: b.minX, MinY: b.minY, MaxX: b.maxX, MaxY: b.maxY}
		}
		if err := visit(feature); err != nil {
			return err
		}
	}
	return nil
}
