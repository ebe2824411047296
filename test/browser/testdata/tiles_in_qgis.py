"""Renders the tiles of a TileJSON document in QGIS, and prints for each zoom level whether the map shows something."""

import json
import sys
import urllib.request

from qgis import core
from qgis.PyQt.QtCore import QSize

SIZE = 256

url, *zooms = sys.argv[1:]
with urllib.request.urlopen(url) as response:
    tileset = json.load(response)
application = core.QgsApplication([], False)
application.initQgis()
source = core.QgsDataSourceUri()
source.setParam("type", "xyz")
source.setParam("url", tileset["tiles"][0])
source.setParam("zmin", str(tileset["minzoom"]))
source.setParam("zmax", str(tileset["maxzoom"]))
layer = core.QgsVectorTileLayer(bytes(source.encodedUri()).decode(), "tiles")
degrees = core.QgsCoordinateReferenceSystem("EPSG:4326")
transform = core.QgsCoordinateTransform(degrees, layer.crs(), core.QgsCoordinateTransformContext())
centre = transform.transform(core.QgsRectangle(*tileset["bounds"]).center())
settings = core.QgsMapSettings()
settings.setLayers([layer])
settings.setDestinationCrs(layer.crs())
settings.setOutputSize(QSize(SIZE, SIZE))
for zoom in zooms:
    width = 40_075_016 / 2 ** int(zoom)
    settings.setExtent(core.QgsRectangle.fromCenterAndSize(centre, width, width))
    job = core.QgsMapRendererSequentialJob(settings)
    job.start()
    job.waitForFinished()
    print(job.renderedImage().pixelColor(SIZE // 2, SIZE // 2) != settings.backgroundColor())
del job, layer
application.exitQgis()
