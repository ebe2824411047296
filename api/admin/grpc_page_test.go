package admin

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/honua-io/honua-gitops/test/lib/pages"
)

const protoPackage protoreflect.FullName = "honua.gitops.v1"

const grpcPagePath = "docs/reference/grpc.md"

// standardServices describes the services that gRPC itself defines.
var standardServices = map[protoreflect.FullName]string{
	"grpc.health.v1.Health":                    "The standard [health check](api.md). It needs no credentials.",
	"grpc.reflection.v1.ServerReflection":      "Server reflection, which lists the services of this table. It needs no credentials.",
	"grpc.reflection.v1alpha.ServerReflection": "The same, for older clients.",
}

// The page has the methods that clients may call, every message and enum that these methods use, and an example of each service.
func TestReferenceOfGRPC(t *testing.T) {
	page := grpcPage{t: t, comments: readProtoComments(t), sections: map[string]string{}}
	var overview [][]string
	var text strings.Builder
	for _, service := range publicServices(t) {
		name := pages.Codes(string(service.FullName()))
		if purpose, isStandard := standardServices[service.FullName()]; isStandard {
			overview = append(overview, []string{name, purpose})
			continue
		}
		link := fmt.Sprintf("[%s](#%s)", name, strings.ToLower(localName(service)))
		overview = append(overview, []string{link, page.comment(service)})
		text.WriteString(page.service(service))
		text.WriteString(runExample(t, service))
	}
	text.WriteString("\n## Messages and enums\n")
	for _, name := range slices.Sorted(maps.Keys(page.sections)) {
		text.WriteString(page.sections[name])
	}
	pages.CheckGenerated(t, grpcPagePath, "api", "## Services\n\n"+pages.Table([]string{"service", "purpose"}, overview)+text.String())
}

func TestReferenceOfMethodsWithoutHTTP(t *testing.T) {
	var streaming []string
	for _, service := range publicServices(t) {
		for i := range service.Methods().Len() {
			if method := service.Methods().Get(i); service.ParentFile().Package() == protoPackage && streams(method) {
				streaming = append(streaming, string(method.Name()))
			}
		}
	}
	slices.Sort(streaming)
	pages.CheckGenerated(t, "docs/reference/api.md", "gRPC only", "The methods that stream are gRPC only: "+pages.Codes(streaming...)+".\n")
}

// publicServices returns the services with a method that is not reserved for nodes. Honua's own come first.
func publicServices(t *testing.T) []protoreflect.ServiceDescriptor {
	t.Helper()
	names := map[string]bool{}
	for method := range methods {
		name, _, _ := strings.Cut(strings.TrimPrefix(method, "/"), "/")
		names[name] = true
	}
	var own, standard []protoreflect.ServiceDescriptor
	for _, name := range slices.Sorted(maps.Keys(names)) {
		service := must(protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(name)))(t).(protoreflect.ServiceDescriptor)
		switch {
		case !IsPublicService(name):
		case service.ParentFile().Package() == protoPackage:
			own = append(own, service)
		default:
			standard = append(standard, service)
		}
	}
	return slices.Concat(own, standard)
}

func streams(method protoreflect.MethodDescriptor) bool {
	return method.IsStreamingClient() || method.IsStreamingServer()
}

func fullMethodName(method protoreflect.MethodDescriptor) string {
	return fmt.Sprintf("/%s/%s", method.Parent().FullName(), method.Name())
}

type grpcPage struct {
	t        *testing.T
	comments map[string]string
	// sections has the text of each message and enum to which the page links, by its name.
	sections map[string]string
}

func (p grpcPage) service(service protoreflect.ServiceDescriptor) string {
	var rows [][]string
	for i := range service.Methods().Len() {
		method := service.Methods().Get(i)
		request := prefixed(method.IsStreamingClient(), "stream of ", p.link(method.Input()))
		response := prefixed(method.IsStreamingServer(), "stream of ", p.link(method.Output()))
		who := methods[fullMethodName(method)]
		call := pages.Codes(string(method.Name())) + "<br>" + request + "<br>→ " + response
		meaning := p.comment(method)
		if streams(method) {
			meaning += " It is gRPC only."
		}
		rows = append(rows, []string{call, requiredRole(who), meaning})
	}
	return p.section(service, []string{"method, request and response", "role", "meaning"}, rows)
}

func requiredRole(who access) string {
	switch {
	case who.node:
		return "only nodes"
	case who.public:
		return "no credentials"
	case who.orBackup:
		return "backup, or " + who.least.String() + " in all environments"
	case who.everywhere:
		return who.least.String() + " in all environments"
	}
	return who.least.String()
}

// link returns a link to a message or an enum, and adds its section to the page.
func (p grpcPage) link(d protoreflect.Descriptor) string {
	if d.ParentFile().Package() != protoPackage {
		return pages.Codes(string(d.FullName()))
	}
	name := localName(d)
	if _, known := p.sections[name]; !known {
		p.sections[name] = "" // a message may contain itself
		switch d := d.(type) {
		case protoreflect.MessageDescriptor:
			p.sections[name] = p.message(d)
		case protoreflect.EnumDescriptor:
			p.sections[name] = p.enum(d)
		}
	}
	return fmt.Sprintf("[%s](#%s)", name, strings.ToLower(strings.ReplaceAll(name, ".", "")))
}

func (p grpcPage) message(message protoreflect.MessageDescriptor) string {
	var rows [][]string
	for i := range message.Fields().Len() {
		field := message.Fields().Get(i)
		rows = append(rows, []string{pages.Codes(string(field.Name())), p.fieldType(field), p.comment(field)})
	}
	return p.section(message, []string{"field", "type", "meaning"}, rows)
}

func (p grpcPage) fieldType(field protoreflect.FieldDescriptor) string {
	switch {
	case field.IsMap():
		return "map from " + p.valueType(field.MapKey()) + " to " + p.valueType(field.MapValue())
	case field.IsList():
		return "repeated " + p.valueType(field)
	case field.HasOptionalKeyword():
		return "optional " + p.valueType(field)
	case field.ContainingOneof() != nil:
		return p.valueType(field) + ", in the oneof " + pages.Codes(string(field.ContainingOneof().Name()))
	}
	return p.valueType(field)
}

func (p grpcPage) valueType(field protoreflect.FieldDescriptor) string {
	switch {
	case field.Message() != nil:
		return p.link(field.Message())
	case field.Enum() != nil:
		return p.link(field.Enum())
	}
	return field.Kind().String()
}

func (p grpcPage) enum(enum protoreflect.EnumDescriptor) string {
	var rows [][]string
	for i := range enum.Values().Len() {
		value := enum.Values().Get(i)
		rows = append(rows, []string{pages.Codes(string(value.Name())), p.comment(value)})
	}
	return p.section(enum, []string{"value", "meaning"}, rows)
}

func (p grpcPage) section(d protoreflect.Descriptor, header []string, rows [][]string) string {
	text := "\n### " + localName(d) + "\n\n" + p.comment(d) + "\n\n"
	if len(rows) == 0 {
		return text + "This message has no fields.\n"
	}
	return text + pages.Table(header, rows)
}

func (p grpcPage) comment(d protoreflect.Descriptor) string {
	name := localName(d)
	if _, isValue := d.(protoreflect.EnumValueDescriptor); isValue { // its full name leaves out the enum
		name = localName(d.Parent()) + "." + string(d.Name())
	}
	comment := p.comments[name]
	if comment == "" { // buf lint misses this in a file that it takes for private
		p.t.Errorf("%s has no comment in its .proto file", name)
	}
	return pages.Prose(comment)
}

func localName(d protoreflect.Descriptor) string {
	return strings.TrimPrefix(string(d.FullName()), string(protoPackage)+".")
}

func prefixed(condition bool, prefix, text string) string {
	if condition {
		return prefix + text
	}
	return text
}

func readProtoComments(t *testing.T) map[string]string {
	t.Helper()
	folder := os.DirFS(filepath.Join(pages.Root(t), "proto/honua/gitops/v1"))
	files, err := fs.Glob(folder, "*.proto")
	if err != nil {
		t.Fatal(err)
	}
	comments := map[string]string{}
	for _, file := range files {
		source, err := fs.ReadFile(folder, file)
		if err != nil {
			t.Fatal(err)
		}
		maps.Copy(comments, protoComments(string(source)))
	}
	return comments
}

var (
	protoBlock  = regexp.MustCompile(`^(message|enum|service|rpc) (\w+)`)
	protoMember = regexp.MustCompile(`(\w+) = -?\d+`)
)

// protoComments returns the comment above or behind each declaration, by a name such as Message.field. The compiled
// descriptors have no comments, so it reads the source, which must have one declaration on each line.
func protoComments(source string) map[string]string {
	comments := map[string]string{}
	var open []string // the prefix of the names in each open block
	var words []string
	for line := range strings.Lines(source) {
		code, comment, isComment := strings.Cut(line, "//")
		code = strings.TrimSpace(code)
		words = append(words, strings.Fields(comment)...)
		if code == "" && isComment {
			continue
		}
		prefix := ""
		if len(open) > 0 {
			prefix = open[len(open)-1]
		}
		if block := protoBlock.FindStringSubmatch(code); block != nil {
			comments[prefix+block[2]] = strings.Join(words, " ")
			prefix += block[2] + "."
		} else if member := protoMember.FindStringSubmatch(code); member != nil {
			comments[prefix+member[1]] = strings.Join(words, " ")
		}
		if strings.HasSuffix(code, "{") {
			open = append(open, prefix)
		} else if code == "}" {
			open = open[:len(open)-1]
		}
		words = nil
	}
	return comments
}

func TestProtoCommentsBelongToTheirDeclarations(t *testing.T) {
	const source = `// Detached.

service S {
  // Gets.
  rpc Get(A) returns (A);
}
// Two
// lines.
message A {
  message Empty {}
  // Not a field's.
  oneof kind {
    string id = 1; // Behind.
  }
  enum E {
    // Zero.
    E_NONE = 0;
  }
  map<string, E> last = 2;
}
`
	want := map[string]string{
		"S": "", "S.Get": "Gets.",
		"A": "Two lines.", "A.Empty": "", "A.id": "Behind.", "A.last": "",
		"A.E": "", "A.E.E_NONE": "Zero.",
	}
	if got := protoComments(source); !maps.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
