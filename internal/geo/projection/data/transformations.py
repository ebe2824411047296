"""Writes transformations.txt from the EPSG dataset of the installed PROJ (Debian: libproj25). Run it in this folder.

Versions of dialect 5 are imported with this table, so a table with other numbers needs a new dialect.
"""

import ctypes
import ctypes.util
import math
import sqlite3

HEADER = """\
# Transformations to WGS 84, from the EPSG Geodetic Parameter Dataset in PROJ 9.1. transformations.py writes this file.
# D and S are as in datums.txt. Each S ends with its stated accuracy in metres, and the most accurate one comes first.
# A  the area of use of the datum (south, north, west, east)
# H  the code of a compound or 3D CRS, and that of its horizontal part
"""
WORST_ACCURACY = 50  # metres; the dataset has 999 for "unknown"
WORLD = (-90, 90, -180, 180)
# In the ocean east of New Zealand, the Helmert transformations of NZGD49 are more than 10 m from the official grid.
NARROWER_AREAS = {(-47.65, -33.89, 165.87, 179.27): [(-46.0, -33.89, 165.87, 179.0), (-46.0, -36.0, 165.87, 179.27), (-47.65, -33.89, 165.87, 172.0)]}

registry = sqlite3.connect("/usr/share/proj/proj.db")
proj = ctypes.CDLL(ctypes.util.find_library("proj"))
POINTER, INT, TEXT = ctypes.c_void_p, ctypes.c_int, ctypes.c_char_p


def call(name, result, *arguments):
    """Calls a function of PROJ in its default context."""
    function = getattr(proj, name)
    function.restype = result
    value = function(None, *arguments)
    return POINTER(value) if result is POINTER else value


def crs(code):
    return call("proj_create", POINTER, f"EPSG:{code}".encode())


def helmert(pipeline, greenwich):
    """Returns the seven parameters (position vector) of all steps together, or None if a step is of another kind."""
    total = [0.0] * 7
    for step in pipeline.split("+step"):
        options = dict(word[1:].partition("=")[::2] for word in step.split())
        method = options.get("proj")
        if method in ("hgridshift", "vgridshift", "xyzgridshift", "geogoffset", "horner", "affine", "molodensky", "deformation", "tinshift"):
            return None
        if greenwich and "pm" in options:  # a rotation of longitudes
            return None
        if method not in ("helmert", "molobadekas"):
            continue
        x, y, z, rx, ry, rz, s, px, py, pz = (float(options.get(key, 0)) for key in "x y z rx ry rz s px py pz".split())
        if options.get("convention") == "coordinate_frame":
            rx, ry, rz = -rx, -ry, -rz
        # Molodensky-Badekas rotates and scales around a point, which only changes the translation.
        ax, ay, az = (math.radians(angle / 3600) for angle in (rx, ry, rz))
        scale = 1 + s * 1e-6
        x += px - scale * (px - az * py + ay * pz)
        y += py - scale * (az * px + py - ax * pz)
        z += pz - scale * (-ay * px + ax * py + pz)
        sign = -1 if "inv" in options else 1
        total = [before + sign * value for before, value in zip(total, (x, y, z, rx, ry, rz, s))]
    return tuple(total)


def transformations(code, greenwich, indirect=False):
    """Returns (area, parameters, accuracy) for each operation that PROJ offers for a CRS, without ballpark ones and grids."""
    factory = call("proj_create_operation_factory_context", POINTER, None)
    call("proj_operation_factory_context_set_spatial_criterion", None, factory, 1)  # partial intersection
    call("proj_operation_factory_context_set_grid_availability_use", None, factory, 1)  # discard if missing
    call("proj_operation_factory_context_set_allow_ballpark_transformations", None, factory, 0)
    if indirect:  # through other datums too, also where a direct transformation exists for another area
        call("proj_operation_factory_context_set_allow_use_intermediate_crs", None, factory, 0)
    operations = call("proj_create_operations", POINTER, crs(code), crs(4326), factory)
    found = []
    for i in range(proj.proj_list_get_count(operations)):
        operation = call("proj_list_get", POINTER, operations, i)
        accuracy = call("proj_coordoperation_get_accuracy", ctypes.c_double, operation)
        pipeline = call("proj_as_proj_string", TEXT, operation, 0, None)
        west, south, east, north = corners = [ctypes.c_double() for _ in range(4)]
        call("proj_get_area_of_use", INT, operation, *map(ctypes.byref, corners), None)
        parameters = pipeline and helmert(pipeline.decode(), greenwich)
        if parameters and 0 <= accuracy <= WORST_ACCURACY:
            area = (south.value, north.value, west.value, east.value)
            found += [(part, parameters, accuracy) for part in NARROWER_AREAS.get(area, [area])]
    return found


def contains(outer, inner):
    def width(area):
        return area[3] - area[2] + (360 if area[3] < area[2] else 0)

    return outer[0] <= inner[0] and inner[1] <= outer[1] and (inner[2] - outer[2]) % 360 + width(inner) <= width(outer) + 1e-9


def centre(area):
    """Returns the centre of an area as an area without extent."""
    south, north, west, east = area
    lat, lon = (south + north) / 2, math.remainder((west + east + (360 if east < west else 0)) / 2, 360)
    return lat, lat, lon, lon


def offsets_from_itrs(geographic):
    """Returns the lengths in metres of the translations between a CRS's datum and the realizations of the ITRS."""
    translations = registry.execute(
        """SELECT tx * conv_factor, ty * conv_factor, tz * conv_factor FROM helmert_transformation h
        JOIN unit_of_measure u ON u.auth_name = translation_uom_auth_name AND u.code = translation_uom_code
        JOIN geodetic_crs itrf ON itrf.auth_name = 'EPSG' AND itrf.code IN (source_crs_code, target_crs_code)
        AND (itrf.name LIKE 'ITRF%' OR itrf.name GLOB 'IG[Sb][0-9]*')
        JOIN geodetic_crs own ON own.auth_name = 'EPSG' AND own.code IN (source_crs_code, target_crs_code)
        WHERE h.auth_name = 'EPSG' AND NOT h.deprecated
        AND own.datum_code = (SELECT datum_code FROM geodetic_crs WHERE auth_name = 'EPSG' AND code = ?)""",
        (geographic,),
    )
    return [math.hypot(*translation) for translation in translations]


def successors(geographic):
    """Returns the CRSs that replace deprecated ones on a geographic CRS, and differ from them only in their datum's name.

    EPSG does this when it gives a region's part of a datum an entry of its own, as for MGI in the Balkans. The
    transformations for the region move to the new datum, and existing files keep the old name.
    """
    return registry.execute(
        """SELECT DISTINCT new.code FROM deprecation
        JOIN projected_crs old ON old.auth_name = 'EPSG' AND old.code = deprecated_code
        JOIN projected_crs new ON new.auth_name = 'EPSG' AND new.code = replacement_code
        JOIN geodetic_crs old_base ON old_base.auth_name = 'EPSG' AND old_base.code = old.geodetic_crs_code
        JOIN geodetic_crs new_base ON new_base.auth_name = 'EPSG' AND new_base.code = new.geodetic_crs_code
        JOIN geodetic_datum old_datum ON old_datum.auth_name = 'EPSG' AND old_datum.code = old_base.datum_code
        JOIN geodetic_datum new_datum ON new_datum.auth_name = 'EPSG' AND new_datum.code = new_base.datum_code
        WHERE table_name = 'projected_crs' AND old_base.code = ? AND old.conversion_code = new.conversion_code
        AND old_datum.code != new_datum.code AND old_datum.ellipsoid_code = new_datum.ellipsoid_code
        AND old_datum.prime_meridian_code = new_datum.prime_meridian_code ORDER BY 1""",
        (geographic,),
    ).fetchall()


def shifts_of(geographic, axis, greenwich):
    """Returns the transformations of a datum in the order of preference."""
    found = sorted(transformations(geographic, greenwich), key=lambda shift: shift[2])
    # Where no direct transformation exists, PROJ goes through another datum.
    areas = registry.execute(
        """SELECT min(p.code), south_lat, north_lat, west_lon, east_lon FROM projected_crs p
        JOIN usage u ON object_table_name = 'projected_crs' AND object_auth_name = p.auth_name AND object_code = p.code
        JOIN extent e ON e.auth_name = extent_auth_name AND e.code = extent_code
        WHERE p.auth_name = 'EPSG' AND south_lat IS NOT NULL AND geodetic_crs_code = ?
        GROUP BY 2, 3, 4, 5 ORDER BY 1""",
        (geographic,),
    ).fetchall()
    uncovered = [code for code, *area in areas if not any(contains(shift[0], area) for shift in found)]
    found += sorted((shift for code in uncovered for shift in transformations(code, greenwich)), key=lambda shift: shift[2])
    # A geocentric datum, such as NAD83, is within a few metres of WGS 84 everywhere. EPSG shows that a datum is one by a
    # small transformation to WGS 84, or to a realization of the ITRS, which is the same within a metre.
    offsets = offsets_from_itrs(geographic) or [math.hypot(*shift[1][:3]) for shift in found]
    if offsets and max(offsets) < 10 and abs(axis - 6378137) < 1:
        found = [shift for shift in found if shift[2] < 9]  # the others are detours through a local datum
        found.append((WORLD, (0,) * 7, 4))
    elif found:  # where the centre of a CRS is left uncovered, try detours and the successors of the datum
        centres = [(code, centre(area)) for code, *area in areas]
        gaps = [(code, point) for code, point in centres if not any(contains(shift[0], point) for shift in found)]
        others = [shift for code, _ in gaps for shift in transformations(code, greenwich, indirect=True)]
        others += [shift for (code,) in successors(geographic) for shift in transformations(code, greenwich)]
        found += sorted((shift for shift in others if any(contains(shift[0], point) for _, point in gaps)), key=lambda shift: shift[2])
    kept = []
    for shift in found:
        if not any(contains(better[0], shift[0]) for better in kept):
            kept.append(shift)
    if kept and kept[-1][0] == WORLD and not any(any(shift[1]) for shift in kept):
        return kept[-1:]
    return kept


def earlier_shifts():
    """Returns the shifts of datums.txt by datum. It also has datums that EPSG relates only to ETRS89 or to the ITRF."""
    shifts, twins = {}, {}
    for kind, *fields in (line.rstrip("\n").split("\t") for line in open("datums.txt", encoding="utf-8")):
        if kind == "D":
            of_datum = shifts.setdefault(int(fields[0]), [])
        elif kind == "S":
            values = tuple(map(float, fields))
            of_datum.append((values[:4], values[4:], 10))
        elif kind == "T":
            twins[int(fields[0])] = int(fields[1])
    for of_datum in shifts.values():
        if len(of_datum) == 1 and not any(of_datum[0][1]):
            of_datum[0] = (WORLD, *of_datum[0][1:])
    return shifts | {code: shifts[twin] for code, twin in twins.items()}


def row(*fields):
    return "\t".join(f"{round(field, 6) + 0:.12g}" if isinstance(field, float) else str(field) for field in fields) + "\n"


def areas_of_use(datum):
    """Returns the areas of a datum's CRSs, without those that lie within another."""
    areas = registry.execute(
        """WITH own AS (SELECT code FROM geodetic_crs WHERE auth_name = 'EPSG' AND datum_code = ?)
        SELECT DISTINCT south_lat, north_lat, west_lon, east_lon FROM usage
        JOIN extent e ON e.auth_name = extent_auth_name AND e.code = extent_code
        WHERE object_auth_name = 'EPSG' AND south_lat IS NOT NULL AND object_table_name IN ('geodetic_crs', 'projected_crs')
        AND object_code IN (SELECT code FROM own UNION SELECT code FROM projected_crs WHERE auth_name = 'EPSG' AND geodetic_crs_code IN own)
        ORDER BY 1, 2, 3, 4""",
        (datum,),
    ).fetchall()
    return [area for area in areas if not any(other != area and contains(other, area) for other in areas)]


def datum_rows():
    earlier = earlier_shifts()
    datums = registry.execute(
        """SELECT CAST(d.code AS INTEGER), d.name, semi_major_axis * conv_factor, prime_meridian_code = 8901 FROM geodetic_datum d
        JOIN ellipsoid e ON e.auth_name = ellipsoid_auth_name AND e.code = ellipsoid_code
        JOIN unit_of_measure u ON u.auth_name = uom_auth_name AND u.code = uom_code WHERE d.auth_name = 'EPSG' ORDER BY 1"""
    ).fetchall()
    for code, name, axis, greenwich in datums:
        geographic = [
            system
            for (system,) in registry.execute(
                "SELECT CAST(code AS INTEGER) FROM geodetic_crs WHERE auth_name = 'EPSG' AND type = 'geographic 2D' AND datum_code = ? "
                "ORDER BY deprecated, 1",
                (code,),
            )
        ]
        shifts = (geographic and shifts_of(geographic[0], axis, greenwich)) or earlier.get(code)
        if not shifts:
            continue
        aliases = registry.execute(
            "SELECT DISTINCT alt_name FROM alias_name WHERE table_name = 'geodetic_datum' AND auth_name = 'EPSG' AND code = ? AND source = 'ESRI' ORDER BY 1",
            (code,),
        )
        names = dict.fromkeys([name.removesuffix(" ensemble"), name, *(alias for (alias,) in aliases)])
        yield row("D", code, (geographic or [0])[0], float(axis), *names)
        for area in areas_of_use(code):
            yield row("A", *map(float, area))
        for area, parameters, accuracy in shifts:
            yield row("S", *area, *parameters, accuracy)


def horizontal_rows():
    flat = dict(
        registry.execute(
            """SELECT CAST(a.code AS INTEGER), CAST(b.code AS INTEGER) FROM geodetic_crs a JOIN geodetic_crs b ON a.datum_code = b.datum_code
            WHERE a.auth_name = 'EPSG' AND b.auth_name = 'EPSG' AND a.type = 'geographic 3D' AND b.type = 'geographic 2D'
            AND a.coordinate_system_code = 6423 AND b.coordinate_system_code = 6422 ORDER BY b.deprecated DESC, 2 DESC"""
        )
    )
    flat.update(registry.execute("SELECT CAST(code AS INTEGER), CAST(horiz_crs_code AS INTEGER) FROM compound_crs WHERE auth_name = 'EPSG'"))
    return [row("H", *pair) for pair in sorted(flat.items())]


with open("transformations.txt", "w", encoding="utf-8") as out:
    out.writelines([HEADER, *datum_rows(), *horizontal_rows()])
