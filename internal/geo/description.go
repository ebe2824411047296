package geo

import "github.com/honua-io/honua-gitops/internal/model"

// Description is what the features of a layer look like.
type Description struct {
	// Properties are the properties of the features, in their order: those that the layer declares, or else all that the
	// source has.
	Properties []model.Property
	// Filterable are the properties that the layer's own filter can use, also those that only hidden features have, and
	// those of UnlistedInFilter. If it is empty, they are the same as Properties.
	Filterable []model.Property
	// Empty means that the source is a file without rows. It may have no columns either, so any filter fits it.
	Empty bool
	// Key names the unique key, such as a column, from whose values pages continue. It is empty if the layer has no
	// unique key without nulls; pages then continue from offsets.
	Key string
	// OwnIDs says that the ids are members of the features beside their properties, and no property, even if one is named
	// like Key.
	OwnIDs bool
	// TextIDs says that the ids of features are texts. Programs show such ids beside the properties, but not whole
	// numbers.
	TextIDs bool
	// Bits has the number of bits that the values of an integer property need at most: 32, 53 if a floating-point number
	// can hold them exactly, or 64. Properties without an entry are not known.
	Bits map[string]int
	// TextLists are the properties whose values are all lists of texts.
	TextLists []string
	// Zoneless are the datetime properties of a database whose column may have times without a zone.
	Zoneless []string
	// MultiColumn means that the type of a database's geometry column allows only multi geometries.
	MultiColumn bool
}

// NeedBits records how many bits the values of an integer property need.
func (d *Description) NeedBits(property string, bits int) {
	if d.Bits == nil {
		d.Bits = make(map[string]int)
	}
	d.Bits[property] = bits
}
