"""Writes areas.txt.gz from the EPSG dataset of the installed PROJ (Debian: proj-data). Run it in this folder."""

import gzip
import sqlite3

registry = sqlite3.connect("/usr/share/proj/proj.db")
areas = registry.execute(
    "SELECT CAST(u.object_code AS INTEGER), e.south_lat, e.north_lat, e.west_lon, e.east_lon "
    "FROM usage u JOIN extent e ON e.auth_name = u.extent_auth_name AND e.code = u.extent_code "
    "WHERE u.object_auth_name = 'EPSG' AND u.object_table_name IN ('projected_crs', 'geodetic_crs') "
    "AND e.south_lat IS NOT NULL ORDER BY 1, 2, 3, 4, 5"
)
lines = ["\t".join(f"{number:g}" for number in area) + "\n" for area in areas]
with open("areas.txt.gz", "wb") as out:
    out.write(gzip.compress("".join(lines).encode(), 9, mtime=0))
