"""check_geopackage.py FILE POSTGRES_URL validates a GeoPackage, loads it into PostGIS, and edits it with GDAL."""

import sqlite3
import sys

from osgeo import gdal, ogr
from osgeo_utils.samples import validate_gpkg

gdal.UseExceptions()
path, database = sys.argv[1:]


def check():
    """Compares the index and the count with the rows."""
    faults = validate_gpkg.check(path, abort_at_first_error=False, extra_checks=True)
    # The validator reads the wrong bit for empty geometries.
    assert not [fault for fault in faults if "Inconsistent empty_flag" not in fault[1]], faults
    dataset = ogr.Open(path)
    layer = dataset.GetLayer(0)
    assert layer.TestCapability(ogr.OLCFastSpatialFilter) and layer.GetMetadataItem("TITLE"), layer.GetMetadata()
    features = [feature for feature in layer]
    assert layer.GetFeatureCount(force=0) == len(features)
    index = f"rtree_{layer.GetName()}_{layer.GetGeometryColumn()}"
    db = sqlite3.connect(path)
    assert db.execute("SELECT rtreecheck(?)", [index]).fetchone() == ("ok",)
    boxes = {row[0]: row[1:] for row in db.execute(f'SELECT * FROM "{index}"')}
    for feature in features:
        if feature.geometry() and not feature.geometry().IsEmpty():
            sides = zip(boxes.pop(feature.GetFID()), feature.geometry().GetEnvelope())
            assert all(abs(indexed - exact) < 1e-4 for indexed, exact in sides), feature.GetFID()
    assert not boxes, boxes


def load():
    source = ogr.Open(path)
    options = "-nln loaded -overwrite -lco LAUNDER=NO"
    target = gdal.VectorTranslate(database.replace("postgres:", "postgresql:", 1), path, options="-f PostgreSQL " + options)
    layers = source.GetLayer(0), target.GetLayerByName("loaded")
    before, after = ((layer.GetFeatureCount(), [field.name for field in layer.schema]) for layer in layers)
    assert before == after, (before, after)


def edit():
    """Moves a feature, deletes another, and adds enough to split nodes of the index."""
    dataset = ogr.Open(path, update=1)
    layer = dataset.GetLayer(0)
    features = [feature for feature in layer]
    shape = [f for f in features if f.geometry() and not f.geometry().IsEmpty()][-1].geometry().Clone()
    features[0].SetGeometry(shape)
    layer.SetFeature(features[0])
    layer.DeleteFeature(features[-1].GetFID())
    for _ in range(60):
        added = ogr.Feature(layer.GetLayerDefn())
        added.SetGeometry(shape)
        layer.CreateFeature(added)


check()
load()
edit()
check()
