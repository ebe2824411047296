"""write_points.py DIRECTORY STEP CODES PART PARTS writes points in projected CRSs with GDAL, and prints where PROJ puts them.

It takes every STEP-th CRS of the EPSG dataset, and the CODES. Of these it writes the part PART of PARTS, counted from 0.
The output has one crsSample of crs_test.go on each line.
"""

import ctypes
import ctypes.util
import functools
import json
import math
import os
import re
import sqlite3
import sys

from osgeo import gdal, ogr, osr

gdal.UseExceptions()
osr.UseExceptions()
gdal.PushErrorHandler("CPLQuietErrorHandler")
gdal.SetConfigOption("OSR_USE_NON_DEPRECATED", "NO")  # otherwise some codes get the definition of another one
gdal.SetConfigOption("OGR_SQLITE_SYNCHRONOUS", "OFF")
proj = ctypes.CDLL(ctypes.util.find_library("proj"))
proj.proj_log_level(None, 0)
POINTER, DOUBLE = ctypes.c_void_p, ctypes.c_double


def call(name, result, *arguments):
    """Calls a function of PROJ in its default context. GDAL's bindings cannot list the candidate operations."""
    function = getattr(proj, name)
    function.restype = result
    value = function(None, *arguments)
    return POINTER(value) if result is POINTER else value


def convert(operation, direction, x, y):
    x, y, size = DOUBLE(x), DOUBLE(y), ctypes.c_size_t
    absent = (None, size(0), size(0))
    proj.proj_trans_generic(operation, direction, ctypes.byref(x), size(8), size(1), ctypes.byref(y), size(8), size(1), *absent, *absent)
    return x.value, y.value


@functools.cache
def factory(indirect):
    made = call("proj_create_operation_factory_context", POINTER, None)
    call("proj_operation_factory_context_set_spatial_criterion", None, made, 1)  # partial intersection
    call("proj_operation_factory_context_set_grid_availability_use", None, made, 1)  # discard if missing
    call("proj_operation_factory_context_set_allow_ballpark_transformations", None, made, 0)
    if indirect:  # through other datums too, also where a direct transformation exists for another area
        call("proj_operation_factory_context_set_allow_use_intermediate_crs", None, made, 0)
    return made


@functools.lru_cache(maxsize=4)
def operations(crs, indirect=False):
    """Returns accuracy, area and operation for each way from WGS 84 to a CRS that is no ballpark transformation."""
    ends = [call("proj_create", POINTER, name.encode()) for name in ("EPSG:4326", crs)]
    found = call("proj_create_operations", POINTER, *ends, factory(indirect))
    result = []
    for i in range(proj.proj_list_get_count(found)):
        operation = call("proj_list_get", POINTER, found, i)
        area = [DOUBLE() for _ in range(4)]
        call("proj_get_area_of_use", ctypes.c_int, operation, *map(ctypes.byref, area), None)
        accuracy = call("proj_coordoperation_get_accuracy", DOUBLE, operation)
        if 0 <= accuracy < 999:  # these stand for "unknown"
            result.append((accuracy, [edge.value for edge in area], operation))
    return result


def is_helmert(operation):
    """Reports whether an operation needs no more than the seven parameters."""
    pipeline = call("proj_as_proj_string", ctypes.c_char_p, operation, 0, None) or b"gridshift"
    return not re.search(rb"gridshift|geogoffset|\+pm=-?0[.d]", pipeline)


def as_in_prj(system):
    """Returns the CRS with only the name of its datum, which PROJ then looks up."""
    try:
        return system.ExportToWkt(["FORMAT=WKT1_ESRI"])
    except RuntimeError:
        return system.ExportToWkt(["FORMAT=WKT2"])


@functools.cache
def successors(geographic):
    """Returns the geographic CRSs of the replacements for deprecated CRSs on a geographic one. GDAL uses them by default."""
    found = registry.execute(
        """SELECT DISTINCT new.geodetic_crs_code FROM deprecation
        JOIN projected_crs old ON old.auth_name = 'EPSG' AND old.code = deprecated_code
        JOIN projected_crs new ON new.auth_name = 'EPSG' AND new.code = replacement_code
        WHERE table_name = 'projected_crs' AND old.conversion_code = new.conversion_code
        AND old.geodetic_crs_code = ? AND new.geodetic_crs_code != old.geodetic_crs_code""",
        (geographic,),
    )
    return [code for (code,) in found]


def covers(area, lon, lat):
    west, south, east, north = area
    width = east - west + (360 if east < west else 0)
    return south <= lat <= north and (lon - west + 1e-9) % 360 <= width + 2e-9


def places(system):
    """Returns the centre and the corners of the area of use. A Mercator or conic projection has no poles."""
    area = system.GetAreaOfUse()
    west, east = area.west_lon_degree, area.east_lon_degree
    south, north = max(area.south_lat_degree, -89.9), min(area.north_lat_degree, 89.9)
    centre = math.remainder((west + east + (360 if east < west else 0)) / 2, 360)
    return [(centre, (south + north) / 2), (west, south), (west, north), (east, south), (east, north)]


def add_point(dataset, name, system, x, y, options):
    layer = dataset.CreateLayer(name, system, ogr.wkbPoint, options)
    feature = ogr.Feature(layer.GetLayerDefn())
    feature.SetGeometry(ogr.CreateGeometryFromWkt(f"POINT ({x!r} {y!r})"))
    layer.CreateFeature(feature)


def sample(code):
    system = osr.SpatialReference()
    system.ImportFromEPSG(code)
    system.SetAxisMappingStrategy(osr.OAMS_TRADITIONAL_GIS_ORDER)
    order = 1 if system.GetDataAxisToSRSAxisMapping()[0] == 1 else -1
    flat = system.CloneGeogCS()
    flat.SetAxisMappingStrategy(osr.OAMS_TRADITIONAL_GIS_ORDER)
    project = osr.CoordinateTransformation(flat, system)
    meridian, unit = float(system.GetAttrValue("PRIMEM", 1)), math.degrees(flat.GetAngularUnits())
    candidates = operations(f"EPSG:{code}")
    package = ogr.GetDriverByName("GPKG").CreateDataSource(f"{code}.gpkg")
    package.StartTransaction()
    points = []
    for i, (lon, lat) in enumerate(places(system)):
        covering = [candidate for candidate in candidates if covers(candidate[1], lon, lat)]
        # PROJ also offers operations that it cannot compute, as for NAD83(CSRS)v6.
        covering = [candidate for candidate in covering if math.isfinite(sum(convert(candidate[2], 1, lat, lon)))]
        best = [operation for accuracy, _, operation in covering if accuracy == min(one[0] for one in covering)]
        helmert = False
        if best:
            x, y = convert(best[0], 1, lat, lon)[::order]
            expected = [convert(operation, -1, *(x, y)[::order])[::-1] for operation in best]
            plain = [operation for accuracy, _, operation in sorted(covering, key=lambda one: one[0]) if accuracy <= 50 and is_helmert(operation)]
            helmert = bool(plain) and math.dist(convert(plain[0], 1, lat, lon)[::order], (x, y)) * system.GetLinearUnits() < 10
        else:
            x, y, _ = project.TransformPoint((lon - meridian) / unit, lat / unit)
            # A .prj cannot tell a datum from its twin with another prime meridian, or from its successor.
            others = operations(f"EPSG:{code}", True) + operations(as_in_prj(system))
            expected = [convert(operation, -1, *axes)[::-1] for _, area, operation in others if covers(area, lon, lat) for axes in ((x, y), (y, x))]
            # PROJ leaves out a transformation whose area only touches that of the CRS.
            base = flat.GetAuthorityCode(None)
            others = [one for geographic in (base, *successors(base)) for one in operations(f"EPSG:{geographic}")]
            expected += [convert(operation, -1, lat / unit, (lon - meridian) / unit)[::-1] for _, area, operation in others if covers(area, lon, lat)]
        if not math.isfinite(x + y):
            continue
        name = f"p{code}_{i}"
        add_point(package, name, system, x, y, ["SPATIAL_INDEX=NO"])
        add_point(ogr.GetDriverByName("ESRI Shapefile").CreateDataSource(name + ".shp"), name, system, x, y, [])
        files = {"GeoPackage": [f"{code}.gpkg"], "Shapefile": [name + ending for ending in (".shp", ".dbf", ".prj", ".shx")]}
        if not os.path.exists(name + ".prj"):  # GDAL cannot describe this CRS in a Shapefile
            del files["Shapefile"]
        # The modern datums on GRS 80 and WGS 84 are geocentric, and within a few metres of each other.
        same = abs(system.GetSemiMajor() - 6378137) < 1
        expected = [one for one in expected if math.isfinite(sum(one))]
        points.append({"Centre": i == 0, "Files": files, "Table": name, "Expected": expected, "Helmert": helmert, "Unshifted": (lon, lat), "SameDatum": same})
    package.CommitTransaction()
    return {"Datum": system.GetAttrValue("DATUM"), "Method": system.GetAttrValue("PROJECTION"), "Points": points}


directory, step, chosen, part, parts = sys.argv[1:]
os.chdir(directory)
registry = sqlite3.connect("file:/usr/share/proj/proj.db?mode=ro", uri=True)
codes = [code for (code,) in registry.execute("SELECT CAST(code AS INTEGER) FROM projected_crs WHERE auth_name = 'EPSG' ORDER BY 1")]
for code in sorted({*codes[:: int(step)], *map(int, chosen.split(","))})[int(part) :: int(parts)]:
    known = {"Code": code}
    try:
        print(json.dumps(known | sample(code)))
    except (RuntimeError, TypeError) as error:  # GDAL has no WKT 1 for the CRS, or PROJ lacks its projection
        print(json.dumps(known))  # it counts as not served
        print(f"EPSG:{code} cannot be written: {error}", file=sys.stderr)
