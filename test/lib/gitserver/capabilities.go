package gitserver

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

// Without makes the server behave like one that lacks some capabilities. It does not advertise them, and refuses a
// request that uses one, as git does. It also refuses a request for a pack that lacks one of needs, as Azure DevOps
// does.
func (s *Server) Without(capabilities, needs []string) {
	s.Behave(Advertise, func(w http.ResponseWriter, r *http.Request, normal http.Handler, closing <-chan struct{}) {
		alter(func(body []byte) []byte { return withoutCapabilities(body, capabilities) })(w, r, normal, closing)
	})
	for _, phase := range []Phase{List, Fetch} {
		s.Behave(phase, func(w http.ResponseWriter, r *http.Request, normal http.Handler, _ <-chan struct{}) {
			request, err := io.ReadAll(r.Body)
			if err != nil {
				http.Error(w, err.Error(), http.StatusBadRequest)
				return
			}
			for _, name := range capabilities {
				if bytes.Contains(request, []byte(name)) {
					http.Error(w, "unknown capability "+name, http.StatusBadRequest)
					return
				}
			}
			for _, name := range needs {
				if phase == Fetch && !bytes.Contains(request, []byte(name)) {
					http.Error(w, "Clients must support "+name, http.StatusBadRequest)
					return
				}
			}
			r.Body = io.NopCloser(bytes.NewReader(request))
			r.ContentLength = int64(len(request))
			normal.ServeHTTP(w, r)
		})
	}
}

// withoutCapabilities removes capabilities from an advertisement of version 2 (one in each line) or 0 (after the
// first ref).
func withoutCapabilities(advertisement []byte, names []string) []byte {
	unwanted := func(capability string) bool {
		name, _, _ := strings.Cut(capability, "=")
		return slices.Contains(names, name)
	}
	var out bytes.Buffer
	for len(advertisement) >= 4 {
		size, err := strconv.ParseInt(string(advertisement[:4]), 16, 32)
		if err != nil || size < 4 {
			out.Write(advertisement[:4])
			advertisement = advertisement[4:]
			continue
		}
		line := strings.TrimSuffix(string(advertisement[4:size]), "\n")
		advertisement = advertisement[size:]
		if unwanted(line) {
			continue
		}
		if ref, capabilities, first := strings.Cut(line, "\x00"); first {
			line = ref + "\x00" + strings.Join(slices.DeleteFunc(strings.Fields(capabilities), unwanted), " ")
		}
		fmt.Fprintf(&out, "%04x%s\n", len(line)+5, line)
	}
	return out.Bytes()
}
