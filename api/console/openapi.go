package console

import (
	_ "embed"
	"net/http"
)

// openAPI describes the methods that call serves. `make proto` generates it.
//
//go:embed openapi.json
var openAPI []byte

// serveOpenAPI needs no credentials, like gRPC's reflection: the document is the same for every cluster.
func serveOpenAPI(w http.ResponseWriter, r *http.Request) {
	serveAsset(w, r, "openapi.json", openAPI)
}
