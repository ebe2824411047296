// The object storage of the Kubernetes test, in a module of its own.
module github.com/honua-io/honua-gitops/test/kubernetes/s3

go 1.27.0

require github.com/johannesboyne/gofakes3 v1.4.0

require (
	github.com/ryszard/goskiplist v0.0.0-20150312221310-2dfbae5fcf46 // indirect
	go.shabbyrobe.org/gocovmerge v0.0.0-20230507111327-fa4f82cfbf4d // indirect
	golang.org/x/tools v0.8.0 // indirect
)
