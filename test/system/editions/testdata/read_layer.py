"""read_layer.py DATASET prints the first layer of a dataset as GDAL reads it, in the form of test/lib/geoparquet."""

import json
import sys

from osgeo import gdal, ogr

gdal.UseExceptions()

TYPES = {
    ogr.OFTInteger: "integer",
    ogr.OFTInteger64: "integer",
    ogr.OFTReal: "number",
    ogr.OFTString: "string",
    ogr.OFTDate: "date",
    ogr.OFTDateTime: "datetime",
}


def value_of(feature, index, kind):
    if not feature.IsFieldSetAndNotNull(index):
        return None
    if kind in ("date", "datetime"):
        parts = tuple(feature.GetFieldAsDateTime(index))
        date = "%04d-%02d-%02d" % parts[:3]
        return date if kind == "date" else date + "T%02d:%02d:%06.3fZ" % parts[3:6]
    value = feature.GetField(index)
    return bool(value) if kind == "boolean" else value


def shape_of(geometry):
    """Returns the WKB and the four sides of the box."""
    if geometry is None:
        return [None] * 5
    wkb = geometry.ExportToIsoWkb(ogr.wkbNDR).hex()
    if geometry.IsEmpty():
        return [wkb, "+Inf", "+Inf", "-Inf", "-Inf"]
    west, east, south, north = geometry.GetEnvelope()
    return [wkb, west, south, east, north]


def column(name, kind):
    return {"name": name, "type": kind, "values": []}


dataset = ogr.Open(sys.argv[1])
layer = dataset.GetLayer(0)
fid = column(layer.GetFIDColumn(), "integer")
fields = [column(f.GetName(), "boolean" if f.GetSubType() == ogr.OFSTBoolean else TYPES[f.GetType()]) for f in layer.schema]
shape = [column("geometry", "binary")] + [column("bbox." + side, "number") for side in ("xmin", "ymin", "xmax", "ymax")]
for feature in layer:
    fid["values"].append(feature.GetFID())
    for index, field in enumerate(fields):
        field["values"].append(value_of(feature, index, field["type"]))
    for part, value in zip(shape, shape_of(feature.GetGeometryRef())):
        part["values"].append(value)
json.dump({"columns": [fid] + fields + shape}, sys.stdout)
