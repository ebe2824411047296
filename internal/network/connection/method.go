package connection

import "strings"

// ReadOnly reports whether a method changes nothing. In this API, the names of such methods begin with one of these
// verbs.
func ReadOnly(method string) bool {
	name := method[strings.LastIndexByte(method, '/')+1:]
	for _, verb := range []string{"Get", "List", "Watch", "Plan", "Verify", "Check", "ServerReflection"} {
		if strings.HasPrefix(name, verb) {
			return true
		}
	}
	return false
}
