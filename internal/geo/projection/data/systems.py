"""Writes systems.txt.gz from the EPSG dataset of the installed PROJ (Debian: python3-gdal). Run it in this folder."""

import gzip
import sqlite3

from osgeo import gdal, osr

osr.UseExceptions()
gdal.SetConfigOption("OSR_USE_NON_DEPRECATED", "NO")  # otherwise some codes get the definition of another one
registry = sqlite3.connect("/usr/share/proj/proj.db")
codes = registry.execute(
    "SELECT CAST(code AS INTEGER) FROM projected_crs WHERE auth_name = 'EPSG' UNION "
    "SELECT CAST(code AS INTEGER) FROM geodetic_crs WHERE auth_name = 'EPSG' AND type = 'geographic 2D' ORDER BY 1"
)
lines = []
for (code,) in codes:
    system = osr.SpatialReference()
    try:
        system.ImportFromEPSG(code)
        lines.append(f"{code}\t{system.ExportToWkt(['FORMAT=WKT1_GDAL'])}\n")
    except RuntimeError:
        pass  # this form of text has no name for the projection
with open("systems.txt.gz", "wb") as out:
    out.write(gzip.compress("".join(lines).encode(), 9, mtime=0))
