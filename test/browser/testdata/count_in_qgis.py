"""Opens a layer of an OGC API in QGIS, which trusts a certificate, and prints the number of its features."""

import sys

from qgis.core import QgsApplication, QgsVectorLayer

address, layer, certificate, *token = sys.argv[1:]
login = f" username='reader' password='{token[0]}'" if token else ""
application = QgsApplication([], False)
application.initQgis()
trust = QgsApplication.authManager()
trust.storeAuthSetting("cafile", certificate)
trust.rebuildCaCertsCache()
trust.rebuildTrustedCaCertsCache()
opened = QgsVectorLayer(f"url='{address}' typename='{layer}'{login}", layer, "OAPIF")
if not opened.isValid():
    sys.exit(f"the layer is not valid: {opened.error().message()}")
print(len(list(opened.getFeatures())))
del opened
application.exitQgis()
