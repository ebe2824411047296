package origin

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestLoopbackOnlyRefusesOtherHosts(t *testing.T) {
	handler := LoopbackOnly(http.NotFoundHandler())
	for host, passes := range map[string]bool{
		"localhost:5000": true, "maps.localhost": true, "127.0.0.1:5000": true, "[::1]:5000": true,
		"localhost.example.org": false, "192.0.2.1:5000": false, "": false,
	} {
		request := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/ogc", nil)
		request.Host = host
		response := httptest.NewRecorder()
		handler.ServeHTTP(response, request)
		if refused := response.Code == http.StatusMisdirectedRequest; refused == passes {
			t.Errorf("%q gets %d", host, response.Code)
		}
	}
}
