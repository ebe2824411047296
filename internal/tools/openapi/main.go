// Command openapi is the buf plugin that writes openapi.json, which describes the HTTP form of the API.
//
// The work is done by protoc-gen-openapiv3 of grpc-gateway. That plugin needs a google.api.http option on each method,
// and writes one document for each file. This command adds the options, so that the .proto files import nothing that
// clients would have to fetch, and merges the documents with base.json.
package main

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"os/exec"
	"strings"

	"google.golang.org/genproto/googleapis/api/annotations"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/pluginpb"
)

const generator = "github.com/grpc-ecosystem/grpc-gateway/v2/protoc-gen-openapiv3"

// base has the parts of the document that no .proto file has.
//
//go:embed base.json
var base string

func main() {
	if err := run(os.Stdin, os.Stdout); err != nil {
		log.Fatal(err)
	}
}

func run(in io.Reader, out io.Writer) error {
	input, err := io.ReadAll(in)
	if err != nil {
		return err
	}
	request := &pluginpb.CodeGeneratorRequest{}
	if err := proto.Unmarshal(input, request); err != nil {
		return fmt.Errorf("reading buf's request: %w", err)
	}
	for _, file := range request.GetProtoFile() {
		for _, service := range file.GetService() {
			addRoutes(service)
		}
		describeEnumValues(file)
	}
	response, err := generate(request)
	if err != nil {
		return fmt.Errorf("running %s: %w", generator, err)
	}
	document, err := mergeFiles(response.GetFile())
	if err != nil {
		return err
	}
	response.File = []*pluginpb.CodeGeneratorResponse_File{{Name: new("openapi.json"), Content: new(document)}}
	output, err := proto.Marshal(response)
	if err != nil {
		return err
	}
	_, err = out.Write(output)
	return err
}

// addRoutes gives each method that does not stream the route at which api/console serves it, below /ui/api.
func addRoutes(service *descriptorpb.ServiceDescriptorProto) {
	for _, method := range service.GetMethod() {
		if method.GetClientStreaming() || method.GetServerStreaming() {
			continue
		}
		if method.Options == nil {
			method.Options = &descriptorpb.MethodOptions{}
		}
		route := &annotations.HttpRule_Post{Post: "/" + service.GetName() + "/" + method.GetName()}
		proto.SetExtension(method.Options, annotations.E_Http, &annotations.HttpRule{Pattern: route, Body: "*"})
	}
}

// describeEnumValues adds the comments of an enum's values to the enum's own, because a JSON Schema has no other place for them.
func describeEnumValues(file *descriptorpb.FileDescriptorProto) {
	// A location's path has the numbers of these fields of descriptor.proto, each followed by an index.
	const (
		enumType  = 5
		enumValue = 2
	)
	locations := map[string]*descriptorpb.SourceCodeInfo_Location{}
	for _, location := range file.GetSourceCodeInfo().GetLocation() {
		locations[fmt.Sprint(location.GetPath())] = location
	}
	for i, enum := range file.GetEnumType() {
		location := locations[fmt.Sprint([]int{enumType, i})]
		if location == nil {
			continue
		}
		comment := location.GetLeadingComments() + "\n"
		for j, value := range enum.GetValue() {
			words := strings.Fields(locations[fmt.Sprint([]int{enumType, i, enumValue, j})].GetLeadingComments())
			comment += fmt.Sprintf(" - `%s`: %s\n", value.GetName(), strings.Join(words, " "))
		}
		location.LeadingComments = &comment
	}
}

// generate passes a request to the generator.
func generate(request *pluginpb.CodeGeneratorRequest) (*pluginpb.CodeGeneratorResponse, error) {
	input, err := proto.Marshal(request)
	if err != nil {
		return nil, err
	}
	command := exec.Command("go", "run", generator)
	command.Stdin = bytes.NewReader(input)
	command.Stderr = os.Stderr
	output, err := command.Output()
	if err != nil {
		return nil, err
	}
	response := &pluginpb.CodeGeneratorResponse{}
	if err := proto.Unmarshal(output, response); err != nil {
		return nil, err
	}
	if response.GetError() != "" {
		return nil, errors.New(response.GetError())
	}
	return response, nil
}

// mergeFiles returns one document with the content of all files and of base.
func mergeFiles(files []*pluginpb.CodeGeneratorResponse_File) (string, error) {
	var merged any
	last := &pluginpb.CodeGeneratorResponse_File{Name: new("base.json"), Content: new(base)}
	for _, file := range append(files, last) {
		var document any
		if err := json.Unmarshal([]byte(file.GetContent()), &document); err != nil {
			return "", fmt.Errorf("%s: %w", file.GetName(), err)
		}
		merged = merge(merged, document, "")
	}
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	err := encoder.Encode(merged)
	return text.String(), err
}

// merge combines two JSON values at a path. It joins objects, and the lists of tags. Otherwise the later value wins.
func merge(earlier, later any, path string) any {
	switch later := later.(type) {
	case map[string]any:
		object, ok := earlier.(map[string]any)
		if !ok {
			return later
		}
		for key, value := range later {
			object[key] = merge(object[key], value, path+"/"+key)
		}
		return object
	case []any:
		if tags, ok := earlier.([]any); ok && path == "/tags" {
			return append(tags, later...)
		}
	}
	return later
}
